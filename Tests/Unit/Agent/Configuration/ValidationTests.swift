import Model
import Testing

@testable import ProconsulAgentConfiguration

@Suite struct ValidationTests {
  @Test(arguments: [
    (
      "datacenter = \"Upper Case!\"",
      "datacenter allows only lower-case letters, digits, - and _, but is \"upper case!\""
    ),
    (
      "bootstrap = true bootstrap_expect = 3 server = true",
      "bootstrap and bootstrap_expect are both set: remove bootstrap, unless this is the only server"
    ),
    ("bootstrap_expect = 3", "'bootstrap_expect > 0' requires 'server = true'"),
    ("bootstrap_expect = -1 server = true", "bootstrap_expect cannot be -1: choose 0 or more"),
    ("bind_addr = \"not-an-ip\"", "bind_addr cannot be empty"),
    (
      "bind_addr = \"{{ GetInterfaceIP \\\"lo\\\" }}\"",
      "bind_addr cannot be empty, but its template yields no address here"
    ),
    (
      "bind_addr = \"127.0.0.1 127.0.0.2\"",
      "bind_addr names several addresses: choose one. To serve clients on several, list them in client_addr"
    ),
    ("bind_addr = \"unix:///tmp/x.sock\"", "bind_addr cannot be a unix socket"),
    (
      "addresses { dns = \"unix:///tmp/x.sock\" }",
      "DNS is not served on Unix sockets: set addresses.dns to an IP address"
    ),
    (
      "advertise_addr = \"0.0.0.0\"",
      "other agents cannot connect to a wildcard address: set advertise_addr to an address of this host"
    ),
    (
      "advertise_addr = \"[::]\"",
      "other agents cannot connect to a wildcard address: set advertise_addr to an address of this host"
    ),
    (
      "advertise_addr_wan = \"198.51.100.1 198.51.100.2\"",
      "1 error occurred:\n\t* advertise_addr_wan: multiple addresses found: 198.51.100.1 198.51.100.2\n\n"
    ),
    ("client_addr = \"127.0.0.1 bad\"", "1 error occurred:\n\t* client_addr: invalid ip address: bad\n\n"),
    (
      "dns_config { node_ttl = \"soon\" }",
      "1 error occurred:\n\t* dns_config.node_ttl: invalid duration: \"soon\": time: invalid duration \"soon\"\n\n"
    ),
    ("ports { http = 99999 }", "1 error occurred:\n\t* ports.http: invalid port: 99999\n\n"),
    ("ports { http = 8500 dns = 8500 }", "HTTP address 127.0.0.1:8500 already configured for DNS"),
    (
      "ports { serf_lan = 8301 server = 8301 }",
      "Serf Advertise LAN address 127.0.0.1:8301 already configured for RPC Advertise"
    ),
    (
      "node_meta { \"a b\" = \"c\" }",
      "node_meta invalid: invalid metadata pair ('a b', 'c'): a key may contain only letters, digits, '-' and '_'"
    ),
    (
      "node_meta { consul-x = \"c\" }",
      "node_meta invalid: invalid metadata pair ('consul-x', 'c'): keys that start with 'consul-' belong to "
        + "the agent; choose another prefix"
    ),
    ("node_meta { \"\" = \"v\" }", "node_meta invalid: invalid metadata pair ('', 'v'): the key is empty"),
    ("encrypt = \"short\"", "encrypt has invalid key: illegal base64 data at input byte 4"),
    ("encrypt = \"abcdefg\"", "encrypt has invalid key: illegal base64 data at input byte 4"),
    ("encrypt = \"abcdef=\"", "encrypt has invalid key: illegal base64 data at input byte 7"),
    ("encrypt = \"notbase64\"", "encrypt has invalid key: illegal base64 data at input byte 8"),
    ("encrypt = \"c2hvcnQ=\"", "encrypt has invalid key: key size must be 16, 24 or 32 bytes"),
    (
      "dns_config { a_record_limit = -1 }",
      "dns_config.a_record_limit cannot be -1: choose 0 or more"
    ),
    ("performance { raft_multiplier = 20 }", "performance.raft_multiplier cannot be 20: choose a value from 1 to 10"),
    (
      "autopilot { max_trailing_logs = -1 }",
      "autopilot.max_trailing_logs cannot be -1: choose 0 or more"
    ),
    (
      "check_output_max_size = 0",
      "check_output_max_size is below 1 byte: raise it, or set discard_check_output to keep no output"
    ),
    ("primary_gateways = [\"a\"]", "'primary_gateways' requires 'server = true'"),
    (
      "server = true primary_gateways = [\"a\"]",
      "primary_gateways is set, but this is the primary datacenter: remove it, or correct primary_datacenter"
    ),
    (
      "segment = \"x\"",
      "network segments are not supported: remove segment and segments. Admin partitions also separate gossip"
    ),
    (
      "segments { name = \"a\" port = 1 }",
      "network segments are not supported: remove segment and segments. Admin partitions also separate gossip"
    ),
    ("raft_protocol = 2", "raft_protocol version 2 is not supported: remove the option, or set it to 3"),
    (
      "ui = true ui_dir = \"/tmp\"",
      "two web UIs are selected: keep ui_config.enabled (-ui) for the built-in one, or ui_config.dir (-ui-dir) for your own"
    ),
    (
      "ui_config { content_path = \"/v1/\" }",
      "ui_config.content_path could collide with the API: remove the version segment from \"/v1/\""
    ),
    (
      "tls { defaults { tls_min_version = \"tls12\" } }",
      "1 error occurred:\n\t* tls.defaults.tls_min_version: unknown TLS version tls12: choose from [TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3]\n\n"
    ),
    (
      "tls { defaults { tls_cipher_suites = \"BOGUS\" } }",
      "1 error occurred:\n\t* tls.defaults.tls_cipher_suites: invalid TLS cipher suites: no matching Consul Agent TLS cipher suite found for BOGUS\n\n"
    ),
    (
      "tls { defaults { tls_min_version = \"TLSv1_3\" tls_cipher_suites = \"TLS_RSA_WITH_AES_128_CBC_SHA\" } }",
      "1 error occurred:\n\t* tls.defaults.tls_cipher_suites: TLS 1.3 has fixed cipher suites: remove this option, or lower tls_min_version\n\n"
    ),
    (
      "tls { grpc { tls_ecdh_curves = \"secp384r1, X448\" } }",
      "1 error occurred:\n\t* tls.grpc.tls_ecdh_curves: unknown curve \"X448\": choose from [X25519MLKEM768, X25519, P-256, P-384, P-521]\n\n"
    ),
    (
      "http_config { idle_timeout = \"-1s\" }",
      "1 error occurred:\n\t* http_config.idle_timeout: invalid duration: \"-1s\": use 0s for no timeout\n\n"
    ),
    (
      "limits { http_max_request_body_size = -1 }",
      "1 error occurred:\n\t* limits.http_max_request_body_size: bodies are kept in memory: choose from 0 to 1073741824 bytes\n\n"
    ),
    (
      "tls { https { verify_server_hostname = true } }",
      "verify_server_hostname applies only to RPCs to servers: move it to tls.internal_rpc or tls.defaults"
    ),
    (
      "ports { grpc = 8502 } auto_encrypt { tls = true } tls { grpc { use_auto_cert = true } }",
      "TLS is configured for gRPC, but only the plaintext port `ports.grpc` is open: set `ports.grpc_tls`"
    ),
    (
      "ports { grpc = 8502 } tls { defaults { cert_file = \"/x\" } }",
      "TLS is configured for gRPC, but only the plaintext port `ports.grpc` is open: set `ports.grpc_tls`"
    ),
    (
      "connect { ca_config { leaf_cert_ttl = \"5m\" bogus = 1 } }", "leaf_cert_ttl is too short: the minimum is 1h0m0s"
    ),
    (
      "config_entries { bootstrap { kind = \"proxy-defaults\" name = \"other\" } }",
      "config_entries.bootstrap[0]: there is a single proxy-defaults entry; name it \"global\" instead of "
        + "\"other\""
    ),
    (
      "config_entries { bootstrap { kind = \"nonsense\" name = \"x\" } }",
      "config_entries.bootstrap[0]: invalid config entry kind: nonsense"
    ),
    (
      "service { name = \"bad\" port = 1 check { interval = \"10s\" } }",
      "service \"bad\": check \"\": the check has nothing to do; set a probe such as HTTP or TCP with an "
        + "Interval, or a positive TTL"
    ),
    (
      "service { name = \"bad\" check { http = \"http://x\" } }",
      "service \"bad\": check \"\": the check has no positive Interval; set how often the agent should run "
        + "it, such as \"10s\""
    ),
    ("service { port = 1 }", "service \"\": name is missing"),
    (
      "check { name = \"c\" http = \"http://x\" interval = \"often\" }",
      "1 error occurred:\n\t* check[c].interval: time: invalid duration \"often\"\n\n"
    ),
    ("watches = [{ type = \"keys\" handler = \"x\" }]", "watches[0]: Unsupported watch type: keys"),
    ("server_rejoin_age_max = \"1h\"", "server_rejoin_age_max is too short: choose 6h or more"),
    (
      "serf_lan_allowed_cidrs = [\"10.0.0.0\"]",
      "1 error occurred:\n\t* serf_lan_allowed_cidrs: invalid cidr: 10.0.0.0\n\n"
    ),
  ])
  func invalidConfigurationsAreRejectedWithAReason(text: String, message: String) {
    #expect(refusal(text) == message)
  }

  @Test(arguments: [
    "node_id = \"not-a-uuid\"", "acl { enabled = true default_policy = \"maybe\" }", "log_level = \"chatty\"",
    "recursors = [\"not an address\"]", "dns_config { udp_answer_limit = 0 }", "reconnect_timeout = \"1h\"",
    "primary_datacenter = \"Up\"", "addresses { http = \"unix:///tmp/x.sock 127.0.0.1\" dns = \"127.0.0.1\" }",
    "tls { defaults { verify_incoming = true } }", "raft_snapshot_threshold = 100",
    "limits { request_limits { mode = \"permissive\" } }",
    "ports { grpc = 8502 } auto_encrypt { tls = true } tls { defaults { ca_file = \"/x\" verify_incoming = true } }",
    "client_addr = \"{{ GetAllInterfaces | include \\\"flags\\\" \\\"loopback\\\" | join \\\"address\\\" \\\" \\\" }}\"",
  ])
  func configurationsRejectedOnlyAtStartAreValid(text: String) {
    #expect(refusal(text) == nil)
  }

  @Test(
    arguments: [
      (
        "server = true bootstrap_expect = 1",
        [
          "bootstrap_expect = 1 implies bootstrap = true",
          "bootstrap = true: this server elects itself, so no other server of the datacenter may set it",
        ]
      ),
      (
        "server = true bootstrap = true read_replica = true",
        [
          "bootstrap = true: this server elects itself, so no other server of the datacenter may set it",
          "this server votes despite read_replica, because it elects itself: remove one of the options",
        ]
      ),
      ("server = true bootstrap_expect = 3", ["bootstrap_expect > 0: expecting 3 servers"]),
      (
        "server = true bootstrap_expect = 2",
        [
          "bootstrap_expect = 2: losing either server loses the quorum. Run three servers to survive one failure",
          "bootstrap_expect > 0: expecting 2 servers",
        ]
      ),
      (
        "node_name = \"bad name\"",
        [
          "Node name \"bad name\" is not a valid DNS label, so DNS lookups may miss it. Use only letters, digits and hyphens."
        ]
      ),
      (
        "enable_script_checks = true",
        [
          "enable_script_checks lets anyone who can reach the HTTP API run commands on this host. Switch to enable_local_script_checks, enable ACLs, or set http_config.allow_write_http_from"
        ]
      ),
      ("enable_script_checks = true acl { enabled = true }", []),
      ("ui = true", ["'ui' is deprecated: rename it to 'ui_config.enabled'"]),
      (
        "tls_min_version = \"tls12\"",
        [
          "'tls_min_version' value 'tls12' is deprecated, please specify 'TLSv1_2' instead",
          "'tls_min_version' is deprecated: rename it to 'tls.defaults.tls_min_version'",
        ]
      ),
      (
        "acl_master_token = \"x\" acl_agent_token = \"y\" acl_datacenter = \"dc1\"",
        [
          "'acl_agent_token' is deprecated: rename it to 'acl.tokens.agent'",
          "'acl_master_token' is deprecated: rename it to 'acl.tokens.initial_management'",
          "'acl_datacenter' is deprecated: rename it to 'primary_datacenter'",
        ]
      ),
      (
        "non_voting_server = true",
        [
          "'non_voting_server' is deprecated: rename it to 'read_replica'"
        ]
      ),
      (
        "partition = \"p\" audit { enabled = true }",
        [
          "\"audit\" is not supported and has no effect: remove it",
          "\"partition\" has no effect without tenancy.enabled, so this agent is in the default partition",
        ]
      ),
      (
        "server = true connect { enabled = true enable_mesh_gateway_wan_federation = true }",
        [
          "Servers connect to other datacenters directly, not through mesh gateways: "
            + "tls.internal_rpc has no CA and certificate."
        ]
      ),
      (
        "telemetry { prefix_filter = [\"\", \"x\"] }",
        [
          "telemetry.prefix_filter: skipping an empty rule",
          "telemetry.prefix_filter: skipping a rule that lacks a leading + (allow) or - (block): \"x\"",
        ]
      ),
    ] as [(String, [String])])
  func riskySettingsCauseWarnings(text: String, warnings: [String]) throws {
    #expect(try load(text).warnings == warnings)
  }

  @Test(arguments: [
    ("log_level = \"chatty\"", "Invalid log level: chatty. Choose trace, debug, info, warn or error"),
    ("node_id = \"xyz\"", "node_id is not a UUID: uuid string is wrong length"),
    (
      "auto_encrypt { tls = true } server = true",
      "auto_encrypt.tls is for clients: on a server, set auto_encrypt.allow_tls instead"
    ),
    ("tls { defaults { verify_incoming = true } }", "VerifyIncoming set but no CA certificates were provided"),
    (
      "tls { internal_rpc { verify_server_hostname = true } }",
      "VerifyOutgoing set but no CA certificates were provided"
    ),
    (
      "tls { defaults { ca_file = \"/x\" verify_incoming = true } }",
      "verify_incoming is set, but the agent has no certificate: set cert_file and key_file, or enable auto_encrypt or auto_config"
    ),
  ])
  func someValidConfigurationsAreRejectedAtStart(text: String, message: String) throws {
    #expect(try load(text).configuration.startProblem?.description == message)
  }

  @Test func ordinaryConfigurationCanStart() throws {
    #expect(try load("").configuration.startProblem == nil)
    #expect(
      try load("log_level = \"ERR\" node_id = \"ADF4238A-882b-9ddc-4a9d-5b6758e4159e\"").configuration.startProblem
        == nil)
  }

  @Test func dataDirectoryIsRequiredAndMustBeADirectory() {
    #expect(refusal("server = true", complete: true) == "data_dir cannot be empty")
    #expect(refusal("server = true", development: true) == nil)
    let host = HostEnvironment.fake(files: ["/f": ""])
    let error = #expect(throws: ConfigurationError.self) { try load("data_dir = \"/f\"", complete: true, host: host) }
    #expect(error?.description == "data_dir \"/f\" is not a directory")
  }

  @Test func allInvalidValuesAreReportedTogether() {
    #expect(
      refusal("dns_config { node_ttl = \"x\" } ports { http = 70000 }")
        == "2 errors occurred:\n\t* ports.http: invalid port: 70000\n"
        + "\t* dns_config.node_ttl: invalid duration: \"x\": time: invalid duration \"x\"\n\n")
  }
}
