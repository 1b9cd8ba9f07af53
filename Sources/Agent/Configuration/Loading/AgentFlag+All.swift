extension AgentFlag {
  /// All flags in alphabetical order, as in the usage text.
  package static let all: [AgentFlag] = [
    AgentFlag(
      "advertise", .string, "advertise_addr",
      "Address at which other agents reach this one. Defaults to the -bind address."),
    AgentFlag(
      "advertise-wan", .string, "advertise_addr_wan",
      "Address at which other datacenters reach this agent. Defaults to the -advertise address."),
    AgentFlag(
      "age-identity-file", .string, "enrollment.restore_identity_file",
      """
      File with the private key that decrypts the snapshot given to -restore. Only needed if the snapshot is \
      encrypted.
      """),
    AgentFlag(
      "allow-write-http-from", .strings, "http_config.allow_write_http_from",
      """
      Network, in CIDR notation, whose clients are allowed to send write requests to the HTTP API. By default all \
      clients are. May be given several times.
      """
    ),
    AgentFlag(
      "alt-domain", .string, "alt_domain",
      "Second DNS domain that serves the same records as -domain."),
    AgentFlag(
      "auto-reload-config", .bool, "auto_reload_config",
      "Reload whenever a configuration, certificate or key file changes."),
    AgentFlag(
      "bind", .string, "bind_addr",
      "IP address, or address template, on which gossip and server RPC listen. Defaults to 0.0.0.0."),
    AgentFlag(
      "bootstrap", .bool, "bootstrap",
      "Let this server elect itself leader. Use it on at most one server of a datacenter; -bootstrap-expect is safer."),
    AgentFlag(
      "bootstrap-expect", .int, "bootstrap_expect",
      "Number of servers that must have joined before a new cluster elects its first leader. Give all servers the same number."
    ),
    AgentFlag(
      "check_output_max_size", .int, "check_output_max_size",
      "Bytes of output to keep from each run of a health check. Defaults to 4096."),
    AgentFlag(
      "client", .string, "client_addr",
      "IP addresses, separated by spaces, on which HTTP, HTTPS, DNS and gRPC listen. Defaults to 127.0.0.1."),
    AgentFlag(
      "config-dir", .strings, target: .configDirectory,
      "Directory whose .hcl and .json files are loaded, sorted by name. Subdirectories are skipped. May be given several times."
    ),
    AgentFlag(
      "config-file", .strings, target: .configFile,
      "Configuration file, ending in .hcl or .json. Later files override earlier ones. May be given several times."),
    AgentFlag(
      "config-format", .string, target: .configFormat,
      "Parse every configuration file as hcl or as json, whatever its name."),
    AgentFlag(
      "data-dir", .string, "data_dir",
      "Directory for the state that must survive a restart. Required, except with -dev."),
    AgentFlag(
      "datacenter", .string, "datacenter",
      "Datacenter that this agent belongs to: lower-case letters, digits, - and _. Defaults to dc1."),
    AgentFlag(
      "default-query-time", .string, "default_query_time",
      "How long a blocking query waits for a change if it has no wait parameter. Defaults to 5m."
    ),
    AgentFlag(
      "dev", .bool, target: .development,
      "Run a single server that keeps all state in memory, with the web UI and the service mesh enabled. Not for production."
    ),
    AgentFlag(
      "disable-host-node-id", .bool, "disable_host_node_id",
      "Pick a new node id at random, which is the default. With =false it is derived from the machine's id."
    ),
    AgentFlag(
      "disable-keyring-file", .bool, "disable_keyring_file",
      "Keep the gossip keys in memory only. Keys installed with \"consul keyring\" are then lost on restart."),
    AgentFlag(
      "dns-port", .int, "ports.dns",
      "UDP and TCP port of the DNS server; -1 disables it. Defaults to 8600."),
    AgentFlag(
      "domain", .string, "domain",
      "DNS domain under which nodes and services are served. Defaults to consul."),
    AgentFlag(
      "enable-local-script-checks", .bool, "enable_local_script_checks",
      "Allow health checks that run programs, but only those defined in configuration files."),
    AgentFlag(
      "enable-script-checks", .bool, "enable_script_checks",
      "Allow health checks that run programs, including those registered over HTTP. Without ACLs, any API client can then run commands on this host; prefer -enable-local-script-checks."
    ),
    AgentFlag(
      "encrypt", .string, "encrypt",
      "Key that encrypts gossip, from \"consul keygen\". Ignored once the data directory holds a keyring."),
    AgentFlag(
      "grpc-port", .int, "ports.grpc",
      "Port for gRPC without TLS, from which proxies get their configuration. Disabled by default, except with -dev."),
    AgentFlag(
      "grpc-tls-port", .int, "ports.grpc_tls",
      "Port for gRPC over TLS; -1 disables it. Defaults to 8503 on servers, and is disabled on clients."),
    AgentFlag(
      "hcl", .strings, target: .fragment,
      "Options in HCL, which override those in configuration files. May be given several times."),
    AgentFlag(
      "http-port", .int, "ports.http",
      "Port of the HTTP API; -1 disables it. Defaults to 8500."),
    AgentFlag(
      "https-port", .int, "ports.https",
      "Port of the HTTP API over TLS. Disabled by default."),
    AgentFlag(
      "init", .bool, "enrollment.init",
      """
      Create a datacenter with TLS, encrypted gossip and ACLs, and write its management token to the file \
      management-token in the data directory. Needs -server and an empty data directory. Later starts use the \
      existing data.
      """
    ),
    AgentFlag(
      "join", .strings, "retry_join",
      "Deprecated: use -retry-join, which does the same."),
    AgentFlag(
      "join-token", .string, "enrollment.join_token",
      """
      Token from "consul operator join-token create". This machine uses it to get its certificate, gossip key and \
      ACL tokens. Only the first start needs it. Defaults to CONSUL_JOIN_TOKEN.
      """
    ),
    AgentFlag(
      "join-token-file", .string, "enrollment.join_token_file",
      """
      File that contains the join token. Unlike -join-token, it keeps the token out of the process list, where other \
      users of the machine can see it. Defaults to CONSUL_JOIN_TOKEN_FILE.
      """
    ),
    AgentFlag(
      "join-wan", .strings, "retry_join_wan",
      "Deprecated: use -retry-join-wan, which does the same."),
    AgentFlag(
      "log-file", .string, "log_file",
      "Also write the log to this file, or into this directory if the path ends with a slash."),
    AgentFlag(
      "log-json", .bool, "log_json",
      "Write each log record as one line of JSON."),
    AgentFlag(
      "log-level", .string, "log_level",
      "Least severe level to log: trace, debug, info, warn or error. Defaults to info."),
    AgentFlag(
      "log-rotate-bytes", .int, "log_rotate_bytes",
      "Start a new log file after this many bytes. By default there is no size limit."),
    AgentFlag(
      "log-rotate-duration", .string, "log_rotate_duration",
      "Start a new log file after this time. Defaults to 24h."),
    AgentFlag(
      "log-rotate-max-files", .int, "log_rotate_max_files",
      "Number of rotated log files to keep. 0, the default, keeps all files, and -1 keeps none."),
    AgentFlag(
      "max-query-time", .string, "max_query_time",
      "Upper limit for the wait parameter of blocking queries. Defaults to 10m."
    ),
    AgentFlag(
      "node", .string, "node_name",
      "Node name, which no other member of the datacenter may have. Defaults to the host name."),
    AgentFlag(
      "node-id", .string, "node_id",
      "UUID that identifies the node even if its name or address changes. By default the agent generates one and saves it in the data directory."
    ),
    AgentFlag(
      "node-meta", .pairs, "node_meta",
      "Metadata that describes the node in the catalog, for filters and DNS. May be given several times."),
    AgentFlag(
      "non-voting-server", .bool, "non_voting_server",
      "Deprecated name of -read-replica."),
    AgentFlag(
      "pid-file", .string, "pid_file",
      "File to which the agent writes its process id."),
    AgentFlag(
      "primary-gateway", .strings, "primary_gateways",
      "Has no effect: servers connect to other datacenters directly, not through mesh gateways."
    ),
    AgentFlag(
      "protocol", .int, "protocol",
      "Has no effect: the agent is compatible with versions 2 and 3 of the agent protocol."),
    AgentFlag(
      "raft-protocol", .int, "raft_protocol",
      "Raft protocol version; only 3 is supported."),
    AgentFlag(
      "read-replica", .bool, "read_replica",
      "Run this server as a read replica, which receives the Raft log and answers stale reads, but never votes."
    ),
    AgentFlag(
      "recursor", .strings, "recursors",
      "DNS server to which queries outside -domain are forwarded. May be given several times."),
    AgentFlag(
      "rejoin", .bool, "rejoin_after_leave",
      "On start, contact the members known from the last run, even if the agent left the cluster gracefully."),
    AgentFlag(
      "restore", .string, "enrollment.restore_from",
      "Recover a datacenter from this snapshot, or from the newest snapshot in this directory. Needs -init."),
    AgentFlag(
      "retry-interval", .string, "retry_interval",
      "Pause after a failed attempt of -retry-join. Defaults to 30s."),
    AgentFlag(
      "retry-interval-wan", .string, "retry_interval_wan",
      "Pause after a failed attempt of -retry-join-wan. Defaults to 30s."),
    AgentFlag(
      "retry-join", .strings, "retry_join",
      "Member of the cluster to join on start, by address or host name. The agent keeps trying until one responds. May be given several times."
    ),
    AgentFlag(
      "retry-join-wan", .strings, "retry_join_wan",
      "Server of another datacenter to join on start. The agent keeps trying until one responds. May be given several times."
    ),
    AgentFlag(
      "retry-max", .int, "retry_max",
      "Exit with an error after this many failed attempts of -retry-join. By default there is no limit."),
    AgentFlag(
      "retry-max-wan", .int, "retry_max_wan",
      "Exit with an error after this many failed attempts of -retry-join-wan. By default there is no limit."),
    AgentFlag(
      "segment", .string, "segment",
      "Network segments are not supported: the agent refuses to start if one is named."),
    AgentFlag(
      "serf-lan-allowed-cidrs", .strings, "serf_lan_allowed_cidrs",
      """
      Network, in CIDR notation, from which LAN gossip is accepted. By default all networks are accepted. May be \
      given several times.
      """),
    AgentFlag(
      "serf-lan-bind", .string, "serf_lan",
      "Address on which LAN gossip listens, if it differs from -bind."),
    AgentFlag(
      "serf-lan-port", .int, "ports.serf_lan",
      "UDP and TCP port of gossip within the datacenter. Defaults to 8301."),
    AgentFlag(
      "serf-wan-allowed-cidrs", .strings, "serf_wan_allowed_cidrs",
      """
      Network, in CIDR notation, from which WAN gossip is accepted. By default all networks are accepted. May be \
      given several times.
      """),
    AgentFlag(
      "serf-wan-bind", .string, "serf_wan",
      "Address on which WAN gossip listens, if it differs from -bind."),
    AgentFlag(
      "serf-wan-port", .int, "ports.serf_wan",
      "UDP and TCP port of gossip between the servers of all datacenters; -1 disables it. Defaults to 8302."),
    AgentFlag(
      "server", .bool, "server",
      "Run as a server, which stores the cluster's state and takes part in Raft, instead of as a client."),
    AgentFlag(
      "server-port", .int, "ports.server",
      "TCP port on which a server accepts RPCs and Raft traffic. Defaults to 8300."),
    AgentFlag(
      "syslog", .bool, "enable_syslog",
      "Also send the log to the local syslog daemon."),
    AgentFlag(
      "ui", .bool, "ui_config.enabled",
      "Serve the built-in web UI on the HTTP and HTTPS ports."),
    AgentFlag(
      "ui-content-path", .string, "ui_config.content_path",
      "URL path under which the web UI is served. Defaults to /ui/."),
    AgentFlag(
      "ui-dir", .string, "ui_config.dir",
      "Serve the files in this directory as the web UI. Cannot be combined with -ui."),
  ]
}
