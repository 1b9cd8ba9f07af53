import Model
import Testing

@testable import ProconsulAgentConfiguration

/// Deprecated options have the effect described in Consul's documentation of their time.
@Suite struct DeprecationTests {
  /// A deprecated option as written in a file, and all settings that it changes.
  private static let meanings: [(old: String, text: String, changes: [String: Dynamic])] = [
    ("acl_datacenter", "\"dc1\"", ["primary_datacenter": "dc1", "acl.enabled": true]),
    ("acl_default_policy", "\"deny\"", ["acl.default_policy": "deny"]),
    ("acl_down_policy", "\"deny\"", ["acl.down_policy": "deny"]),
    ("acl_ttl", "\"7s\"", ["acl.token_ttl": "7s"]),
    ("acl_enable_key_list_policy", "true", ["acl.enable_key_list_policy": true]),
    ("acl_token", "\"t\"", ["acl.tokens.default": "t"]), ("acl_agent_token", "\"t\"", ["acl.tokens.agent": "t"]),
    ("acl_agent_master_token", "\"t\"", ["acl.tokens.agent_recovery": "t"]),
    ("acl_master_token", "\"t\"", ["acl.tokens.initial_management": "t"]),
    (
      "acl_replication_token", "\"t\"",
      ["acl.tokens.replication": "t", "acl.enable_token_replication": true]
    ), ("enable_acl_replication", "true", ["acl.enable_token_replication": true]),
    ("acl.tokens.master", "\"t\"", ["acl.tokens.initial_management": "t"]),
    ("acl.tokens.agent_master", "\"t\"", ["acl.tokens.agent_recovery": "t"]),
    ("ca_file", "\"/ca\"", ["tls.defaults.ca_file": "/ca"]), ("ca_path", "\"/ca\"", ["tls.defaults.ca_path": "/ca"]),
    ("cert_file", "\"/c\"", ["tls.defaults.cert_file": "/c"]), ("key_file", "\"/k\"", ["tls.defaults.key_file": "/k"]),
    (
      "tls_cipher_suites", "\"TLS_RSA_WITH_AES_128_CBC_SHA\"",
      ["tls.defaults.tls_cipher_suites": "TLS_RSA_WITH_AES_128_CBC_SHA"]
    ), ("tls_min_version", "\"tls13\"", ["tls.defaults.tls_min_version": "TLSv1_3"]),
    ("tls_prefer_server_cipher_suites", "true", [:]),
    ("verify_incoming", "true", ["tls.defaults.verify_incoming": true]),
    ("verify_incoming_https", "true", ["tls.https.verify_incoming": true]),
    ("verify_incoming_rpc", "true", ["tls.internal_rpc.verify_incoming": true]),
    ("verify_outgoing", "true", ["tls.defaults.verify_outgoing": true]),
    ("verify_server_hostname", "true", ["tls.internal_rpc.verify_server_hostname": true]),
    ("ui", "true", ["ui_config.enabled": true]), ("ui_dir", "\"/www\"", ["ui_config.dir": "/www"]),
    ("ui_content_path", "\"/c\"", ["ui_config.content_path": "/c"]),
    ("start_join", "[\"a\"]", ["retry_join": ["a"]]), ("start_join_wan", "[\"a\"]", ["retry_join_wan": ["a"]]),
    ("raft_boltdb.NoFreelistSync", "true", ["raft_logstore.boltdb.no_freelist_sync": true]),
    ("non_voting_server", "true", ["read_replica": true]),
    ("enable_xds_load_balancing", "false", ["performance.enable_xds_load_balancing": false]),
  ]

  /// The settings that differ from those of an agent without the text.
  private func changes(_ texts: String...) throws -> [String: Dynamic] {
    var flags = AgentFlags()
    flags.fragments = ["data_dir = \"/tmp/x\" bind_addr = \"127.0.0.1\" server = true"]
    let before = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.settings
    flags.fragments += texts
    let after = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.settings
    var changes: [String: Dynamic] = [:]
    for path in Set(before.paths + after.paths) where before[path] != after[path] {
      changes[path] = after[path] ?? .null
    }
    return changes
  }

  @Test func deprecatedOptionsKeepTheirEffect() throws {
    #expect(Set(Self.meanings.map(\.old)) == Set(Deprecation.all.map(\.path)))
    for meaning in Self.meanings {
      let parts = meaning.old.split(separator: ".")
      let text =
        parts.dropLast().map { "\($0) { " }.joined() + "\(parts.last ?? "") = \(meaning.text)"
        + String(repeating: " }", count: parts.count - 1)
      #expect(try changes(text) == meaning.changes, "\(meaning.old)")
    }
  }

  @Test func aclDatacenterEnablesACLs() throws {
    let json = #"{"acl_datacenter": "dc1", "acl_default_policy": "deny", "acl_master_token": "root"}"#
    let acl = try load(json).configuration.acl
    #expect(acl.enabled && acl.defaultPolicy == "deny" && acl.tokens.initialManagement == "root")
  }

  @Test(
    arguments: [
      // Settings implied by a deprecated option are overridden by explicit ones, regardless of the order.
      (["acl_datacenter = \"dc1\"", "acl { enabled = false }"], ["primary_datacenter": "dc1"]),
      (["acl { enabled = false }", "acl_datacenter = \"dc1\""], ["primary_datacenter": "dc1"]),
      (["acl_datacenter = \"dc1\" acl { enabled = false }"], ["primary_datacenter": "dc1"]),
      (["acl_replication_token = \"t\" enable_acl_replication = false"], ["acl.tokens.replication": "t"]),
      // Its presence is sufficient.
      (["acl_datacenter = \"\""], ["primary_datacenter": "", "acl.enabled": true]),
      // Within one source the current name takes precedence, regardless of the order; across sources the later one.
      (["acl_token = \"old\" acl { tokens { default = \"new\" } }"], ["acl.tokens.default": "new"]),
      (["acl { tokens { default = \"new\" } } acl_token = \"old\""], ["acl.tokens.default": "new"]),
      (["acl { tokens { default = \"new\" } }", "acl_token = \"old\""], ["acl.tokens.default": "old"]),
      (["acl_token = \"old\"", "acl { tokens { default = \"new\" } }"], ["acl.tokens.default": "new"]),
      (
        ["acl_datacenter = \"old\" primary_datacenter = \"new\""],
        ["primary_datacenter": "new", "acl.enabled": true]
      ),
      // Lists are appended.
      (["start_join = [\"a\"] retry_join = [\"b\"]"], ["retry_join": ["b", "a"]]),
    ] as [([String], [String: Dynamic])])
  func deprecatedAndCurrentNamesAreMerged(sources: [String], expected: [String: Dynamic]) throws {
    var flags = AgentFlags()
    flags.fragments = ["data_dir = \"/tmp/x\" bind_addr = \"127.0.0.1\" server = true"]
    let before = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.settings
    flags.fragments += sources
    let after = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.settings
    for (path, value) in expected { #expect(after[path] == value, "\(path)") }
    for path in after.paths where expected[path] == nil { #expect(after[path] == before[path], "\(path)") }
  }

  @Test(
    arguments: [
      (["-join=a", "-retry-join=b"], ["retry_join": ["a", "b"]]), (["-join-wan=a"], ["retry_join_wan": ["a"]]),
      (["-non-voting-server"], ["read_replica": true]), (["-ui-dir=/www"], ["ui_config.dir": "/www"]),
      (["-ui"], ["ui_config.enabled": true]),
    ] as [([String], [String: Dynamic])])
  func deprecatedFlagsKeepTheirEffect(arguments: [String], expected: [String: Dynamic]) throws {
    var flags = AgentFlags()
    try flags.set(["-data-dir=/tmp/x", "-bind=127.0.0.1", "-server"] + arguments)
    let settings = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.settings
    for (path, value) in expected { #expect(settings[path] == value, "\(path)") }
  }

  @Test(arguments: [["-ui-dir=/www"], ["-hcl=ui_dir = \"/www\""], ["-hcl=ui_config { dir = \"/www\" }"]])
  func uiDirReplacesTheUIOfDevelopmentMode(arguments: [String]) throws {
    var flags = AgentFlags()
    try flags.set(["-dev"] + arguments)
    let ui = try ConfigurationLoader(flags: flags, host: .fake()).load().configuration.ui
    #expect(ui.directory == "/www" && !ui.enabled)
    // Setting both is an error.
    try flags.set(["-ui"])
    #expect(throws: ConfigurationError.self) { try ConfigurationLoader(flags: flags, host: .fake()).load() }
  }

  @Test func unsupportedOptionsLogAWarning() throws {
    let loaded = try load("audit { enabled = true } telemetry { circonus_api_app = \"z\" }")
    #expect(
      loaded.configuration.inertWarnings == [
        "The 'telemetry.circonus_api_app' option has no effect: Circonus is not supported."
      ])
    #expect(try load("", development: true).configuration.inertWarnings.isEmpty)
    #expect(try load("ports { grpc = -1 } disable_update_check = true").configuration.inertWarnings.isEmpty)
  }
}
