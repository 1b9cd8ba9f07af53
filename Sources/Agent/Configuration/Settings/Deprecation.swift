import Model

/// A deprecated option name: still read, with a warning.
package struct Deprecation: Sendable {
  package let path: String
  /// Nil: read and ignored.
  package let replacement: String?
  let type: SettingType
  /// An option that the presence of the deprecated one enables, regardless of its value, unless a source sets it.
  package let turnsOn: String?

  private init(_ path: String, _ replacement: String?, _ type: SettingType, turnsOn: String? = nil) {
    self.path = path
    self.replacement = replacement
    self.type = type
    self.turnsOn = turnsOn
  }

  /// In the order in which warnings appear.
  package static let all: [Deprecation] = [
    Deprecation("acl_agent_master_token", "acl.tokens.agent_recovery", .string),
    Deprecation("acl.tokens.agent_master", "acl.tokens.agent_recovery", .string),
    Deprecation("acl_agent_token", "acl.tokens.agent", .string),
    Deprecation("acl_token", "acl.tokens.default", .string),
    Deprecation("acl_master_token", "acl.tokens.initial_management", .string),
    Deprecation("acl.tokens.master", "acl.tokens.initial_management", .string),
    Deprecation(
      "acl_replication_token", "acl.tokens.replication", .string, turnsOn: "acl.enable_token_replication"),
    Deprecation("enable_acl_replication", "acl.enable_token_replication", .bool),
    Deprecation("acl_datacenter", "primary_datacenter", .string, turnsOn: "acl.enabled"),
    Deprecation("acl_default_policy", "acl.default_policy", .string),
    Deprecation("acl_down_policy", "acl.down_policy", .string),
    Deprecation("acl_ttl", "acl.token_ttl", .duration),
    Deprecation("acl_enable_key_list_policy", "acl.enable_key_list_policy", .bool),
    Deprecation("ca_file", "tls.defaults.ca_file", .string),
    Deprecation("ca_path", "tls.defaults.ca_path", .string),
    Deprecation("cert_file", "tls.defaults.cert_file", .string),
    Deprecation("key_file", "tls.defaults.key_file", .string),
    Deprecation("tls_cipher_suites", "tls.defaults.tls_cipher_suites", .string),
    Deprecation("tls_min_version", "tls.defaults.tls_min_version", .string),
    Deprecation("tls_prefer_server_cipher_suites", nil, .bool),
    Deprecation("verify_incoming", "tls.defaults.verify_incoming", .bool),
    Deprecation("verify_incoming_https", "tls.https.verify_incoming", .bool),
    Deprecation("verify_incoming_rpc", "tls.internal_rpc.verify_incoming", .bool),
    Deprecation("verify_outgoing", "tls.defaults.verify_outgoing", .bool),
    Deprecation("verify_server_hostname", "tls.internal_rpc.verify_server_hostname", .bool),
    Deprecation("ui", "ui_config.enabled", .bool),
    Deprecation("ui_dir", "ui_config.dir", .string),
    Deprecation("ui_content_path", "ui_config.content_path", .string),
    Deprecation("start_join", "retry_join", .strings),
    Deprecation("start_join_wan", "retry_join_wan", .strings),
    Deprecation("raft_boltdb.NoFreelistSync", "raft_logstore.boltdb.no_freelist_sync", .bool),
    Deprecation("non_voting_server", "read_replica", .bool),
    Deprecation("enable_xds_load_balancing", "performance.enable_xds_load_balancing", .bool),
  ]

  /// The table entry that accepts the deprecated name in files.
  var setting: Setting {
    let meaning = replacement.map { "Deprecated: use \($0)." } ?? "Deprecated and without effect."
    return Setting(path, type, meaning)
  }

  /// Moves values from deprecated to current names, within one source.
  static func apply(to source: inout SourceSettings) {
    for deprecation in all {
      guard let value = source.values[deprecation.path] else { continue }
      source.values[deprecation.path] = nil
      source.warnings += deprecation.warnings(value)
      if let option = deprecation.turnsOn { source.implied[option] = true }
      guard let replacement = deprecation.replacement else { continue }
      deprecation.move(value, to: replacement, in: &source.values)
    }
  }

  private func move(_ value: Dynamic, to replacement: String, in values: inout SettingValues) {
    switch (values[replacement], value) {
    case (.array(let present), .array(let old)): values[replacement] = .array(present + old)
    case (nil, _): values[replacement] = path == "tls_min_version" ? Self.presentTLSVersion(value) : value
    default: break
    }
  }

  private func warnings(_ value: Dynamic) -> [String] {
    guard let replacement else { return ["'\(path)' is deprecated and has no effect: remove it"] }
    var warnings = ["'\(path)' is deprecated: rename it to '\(replacement)'"]
    if path == "tls_min_version", let old = value.string, let new = Self.presentTLSVersion(value).string, new != old {
      warnings.insert("'tls_min_version' value '\(old)' is deprecated, please specify '\(new)' instead", at: 0)
    }
    return warnings
  }

  /// `tls12` is the deprecated form of `TLSv1_2`.
  private static func presentTLSVersion(_ value: Dynamic) -> Dynamic {
    value.string.flatMap { RuntimeConfiguration.TLS.Version(legacyName: $0) }.map { .string($0.rawValue) } ?? value
  }
}
