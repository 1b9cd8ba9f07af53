import Model

// The agent itself: identity, files, addresses, ports, logging.
extension SettingTable {
  static let general: [Setting] = [
    Setting(
      "datacenter", .string, default: "dc1", debug: "Datacenter",
      "The agent's datacenter: lower-case letters, digits, - and _."),
    Setting(
      "primary_datacenter", .string, debug: "PrimaryDatacenter",
      "The datacenter that is authoritative for ACLs, intentions and the Connect CA root. Defaults to the agent's own."),
    Setting(
      "data_dir", .string, debug: "DataDir", "Directory for the agent's state. Required, except in development mode."),
    Setting(
      "server", .bool, default: false, debug: "ServerMode",
      "Whether the agent is a server, which takes part in Raft, or a client."),
    Setting(
      "bootstrap", .bool, default: false, debug: "Bootstrap",
      "Lets this server elect itself as leader. Set it on at most one server per datacenter."),
    Setting(
      "bootstrap_expect", .int, default: 0, debug: "BootstrapExpect",
      "Number of servers to wait for before the cluster is bootstrapped."),
    Setting("pid_file", .string, default: "", debug: "PidFile", "File to write the process id to."),
    Setting(
      "auto_reload_config", .bool, default: false, debug: "AutoReloadConfig",
      "Watches configuration, certificate and key files, and reloads them when they change."),
    Setting(
      "leave_on_terminate", .bool, debug: "LeaveOnTerm",
      "Whether SIGTERM makes the agent leave the cluster gracefully. Defaults to true on clients, false on servers."),
    Setting(
      "skip_leave_on_interrupt", .bool, debug: "SkipLeaveOnInt",
      "Whether SIGINT stops the agent without leaving the cluster. Defaults to true on servers, false on clients."),
    Setting(
      "rejoin_after_leave", .bool, default: false, debug: "RejoinAfterLeave",
      "Rejoins the previous cluster at start, even after a graceful leave."),
    Setting(
      "disable_remote_exec", .bool, default: true, debug: "DisableRemoteExec", "Ignores `consul exec` commands."),
    Setting(
      "disable_update_check", .bool, default: false, inert: .noReleaseSearch, debug: "DisableUpdateCheck",
      "Disables the check for new releases."),
    Setting(
      "disable_anonymous_signature", .bool, default: false, inert: .noReleaseSearch, debug: "DisableAnonymousSignature",
      "Sends no anonymous signature with the update check."),
    Setting(
      "disable_coordinates", .bool, default: false, debug: "DisableCoordinates",
      "Disables network coordinates. `near` and `consul rtt` then do not work."),
    Setting(
      "enable_debug", .bool, default: false, inert: .unsupported("there are no profiling endpoints"),
      debug: "EnableDebug",
      "Enables the profiling endpoints without ACLs."),
    Setting(
      "translate_wan_addrs", .bool, default: false, debug: "TranslateWANAddrs",
      "Returns WAN addresses for nodes in other datacenters."),
    Setting(
      "session_ttl_min", .duration, default: "0s", debug: "SessionTTLMin", "Minimum session TTL. 0 means 10 seconds."
    ),
    Setting(
      "default_query_time", .duration, default: "300s", debug: "DefaultQueryTime",
      "Default wait time of blocking queries."),
    Setting(
      "max_query_time", .duration, default: "600s", debug: "MaxQueryTime", "Maximum wait time of blocking queries."
    ),
    Setting(
      "discovery_max_stale", .duration, default: "0s", reload: .http, debug: "DiscoveryMaxStale",
      "If above 0, any server is allowed to answer discovery requests, as long as its data is no older than this."),
    Setting(
      "use_streaming_backend", .bool, default: true, debug: "UseStreamingBackend",
      "Clients use event streams instead of blocking queries to the servers."),
    Setting(
      "rpc.enable_streaming", .bool, default: true, debug: "RPCConfig.EnableStreaming",
      "Enables event streams on servers."),
    Setting(
      "protocol", .int, default: 2, inert: .unnecessary("the agent is compatible with both versions"),
      debug: "RPCProtocol", "Version of the agent protocol: 2 or 3."),
    Setting(
      "experiments", .strings, default: [], inert: .unsupported("there are no experimental features"),
      debug: "Experiments",
      "Experimental features to enable."),
    Setting("locality.region", .string, "Region of the agent, for locality-aware routing."),
    Setting("locality.zone", .string, "Zone of the agent within its region."),
    Setting(
      "peering.enabled", .bool, default: true, debug: "PeeringEnabled",
      "Whether servers take part in cluster peerings."),
    Setting(
      "unix_sockets.user", .string, default: "", debug: "UnixSocketUser", "Owner of Unix sockets: user name or id."),
    Setting("unix_sockets.group", .string, default: "", debug: "UnixSocketGroup", "Group id of Unix sockets."),
    Setting(
      "unix_sockets.mode", .string, default: "", debug: "UnixSocketMode", "Permission bits of Unix sockets, octal."),
    Setting(
      "cache.entry_fetch_rate", .double, reload: .cache, debug: "Cache.EntryFetchRate",
      "Maximum refreshes per second of one cache entry; unlimited by default."),
    Setting(
      "cache.entry_fetch_max_burst", .int, default: 2, reload: .cache, debug: "Cache.EntryFetchMaxBurst",
      "Maximum burst of refreshes of one cache entry."),
    Setting(
      "last_good_answers.enabled", .bool, default: true, reload: .lastGoodAnswers,
      """
      While no server is reachable, a client agent serves discovery reads from the last good answers that it \
      received.
      """),
    Setting(
      "last_good_answers.default_reads", .bool, default: true, reload: .lastGoodAnswers,
      """
      Also serves last good answers to reads in the default consistency mode. If false, those reads fail while no \
      server is reachable.
      """
    ),
    Setting(
      "last_good_answers.key_prefixes", .strings, reload: .lastGoodAnswers,
      """
      Up to 64 key prefixes. The keys under them are kept on disk, and are also served to reads in the default \
      consistency mode.
      """),
    Setting(
      "last_good_answers.max_age", .duration, default: "72h", reload: .lastGoodAnswers,
      "An answer is dropped once no server has confirmed it for this long."),
    Setting(
      "last_good_answers.max_bytes", .int, default: 33_554_432, reload: .lastGoodAnswers,
      "Maximum total size of the answers, in memory and on disk. Above this size, the oldest answers are dropped."),
    Setting(
      "last_good_answers.persist", .bool, default: true, reload: .lastGoodAnswers,
      "Stores the answers in the data directory, so that they survive a restart."),
    Setting(
      "last_good_answers.services", .strings, reload: .lastGoodAnswers,
      """
      Up to 1024 services whose answers the agent keeps even if no client has queried them. It reads them with the \
      DNS token and the default token. With namespaces, `shop/web` is the service `web` in the namespace `shop`.
      """
    ),
  ]

  static let addresses: [Setting] = [
    Setting(
      "bind_addr", .string, default: "0.0.0.0", debug: "BindAddr",
      "Address for cluster communication: an IP address or a template."),
    Setting(
      "client_addr", .string, default: "127.0.0.1",
      "Addresses of the HTTP, HTTPS, DNS and gRPC listeners: IP addresses or a template, separated by spaces."),
    Setting("addresses.dns", .string, "Addresses of the DNS listener, instead of client_addr."),
    Setting(
      "addresses.http", .string,
      "Addresses of the HTTP listener, instead of client_addr; unix:///path is a Unix socket."),
    Setting("addresses.https", .string, "Addresses of the HTTPS listener, instead of client_addr."),
    Setting("addresses.grpc", .string, "Addresses of the gRPC listener, instead of client_addr."),
    Setting(
      "addresses.grpc_tls", .string, "Addresses of the gRPC listener with TLS, instead of client_addr."),
    Setting(
      "advertise_addr", .string, debug: "AdvertiseAddrLAN",
      "Address that other agents use to reach this one. Defaults to bind_addr."),
    Setting("advertise_addr_ipv4", .string, "IPv4 address to advertise in addition to an IPv6 one."),
    Setting("advertise_addr_ipv6", .string, "IPv6 address to advertise in addition to an IPv4 one."),
    Setting(
      "advertise_addr_wan", .string, debug: "AdvertiseAddrWAN",
      "Address that other datacenters use. Defaults to advertise_addr."),
    Setting(
      "advertise_addr_wan_ipv4", .string, "IPv4 address to advertise to other datacenters in addition to an IPv6 one."),
    Setting(
      "advertise_addr_wan_ipv6", .string, "IPv6 address to advertise to other datacenters in addition to an IPv4 one."),
    Setting(
      "advertise_reconnect_timeout", .duration, default: "0s", debug: "AdvertiseReconnectTimeout",
      "On client agents: how long the other members keep this agent in their member lists after it has failed."),
    Setting("serf_lan", .string, "Address of LAN gossip, instead of bind_addr."),
    Setting("serf_wan", .string, "Address of WAN gossip, instead of bind_addr."),
    Setting(
      "serf_lan_allowed_cidrs", .strings, default: [],
      "Networks from which LAN gossip is accepted. An empty list allows all networks."),
    Setting(
      "serf_wan_allowed_cidrs", .strings, default: [],
      "Networks from which WAN gossip is accepted. An empty list allows all networks."),
  ]

  static let ports: [Setting] = [
    Setting("ports.dns", .int, default: 8600, debug: "DNSPort", "DNS over UDP and TCP; -1 disables it."),
    Setting("ports.http", .int, default: 8500, debug: "HTTPPort", "HTTP API; -1 disables it."),
    Setting("ports.https", .int, default: -1, debug: "HTTPSPort", "HTTPS API; -1 disables it."),
    Setting(
      "ports.grpc", .int, default: -1, debug: "GRPCPort",
      "gRPC without TLS, for the configuration of proxies; -1 disables it."),
    Setting(
      "ports.grpc_tls", .int, debug: "GRPCTLSPort",
      "gRPC with TLS; defaults to 8503 on servers, disabled on clients."),
    Setting("ports.serf_lan", .int, default: 8301, debug: "SerfPortLAN", "LAN gossip over UDP and TCP."),
    Setting(
      "ports.serf_wan", .int, default: 8302, debug: "SerfPortWAN", "WAN gossip over UDP and TCP; -1 disables it."),
    Setting("ports.server", .int, default: 8300, debug: "ServerPort", "RPC between agents and servers."),
    Setting(
      "ports.sidecar_min_port", .int, default: 21000, debug: "ConnectSidecarMinPort",
      "First port to assign to sidecar proxies without a configured port; 0 disables assignment."),
    Setting(
      "ports.sidecar_max_port", .int, default: 21255, debug: "ConnectSidecarMaxPort",
      "Last port to assign to sidecar proxies."),
    Setting(
      "ports.expose_min_port", .int, default: 21500, debug: "ExposeMinPort",
      "First port to assign to exposed check listeners; 0 disables assignment."),
    Setting(
      "ports.expose_max_port", .int, default: 21755, debug: "ExposeMaxPort",
      "Last port to assign to exposed check listeners."),
  ]

  static let cluster: [Setting] = [
    Setting(
      "retry_join", .strings, default: [], debug: "RetryJoinLAN",
      """
      Agents to join at start. The agent retries until one of them responds. Each entry is an address, a host name, \
      a template, `provider=…` or `exec=…`.
      """),
    Setting(
      "retry_interval", .duration, default: "30s", debug: "RetryJoinIntervalLAN", "Interval between join attempts."),
    Setting(
      "retry_max", .int, default: 0, debug: "RetryJoinMaxAttemptsLAN",
      "Maximum number of join attempts before the agent exits with an error. 0 means no limit."),
    Setting(
      "retry_join_wan", .strings, default: [], debug: "RetryJoinWAN",
      "Servers of other datacenters to join at start. Entries have the same forms as in `retry_join`."),
    Setting(
      "retry_interval_wan", .duration, default: "30s", debug: "RetryJoinIntervalWAN",
      "Interval between attempts to join other datacenters."),
    Setting(
      "retry_max_wan", .int, default: 0, debug: "RetryJoinMaxAttemptsWAN",
      "Maximum number of attempts to join other datacenters before the agent exits with an error. 0 means no limit."),
    Setting(
      "primary_gateways", .strings, default: [], debug: "PrimaryGateways",
      "Mesh gateways of the primary datacenter. Set it on the servers of secondary datacenters."),
    Setting(
      "primary_gateways_interval", .duration, default: "30s", debug: "PrimaryGatewaysInterval",
      "Interval between the queries of `primary_gateways` while the primary datacenter cannot be reached."),
    Setting(
      "federation_state_anti_entropy_sync_interval", .duration,
      inert: .unnecessary("changes are reported as they happen"),
      "Interval between reports of this datacenter's mesh gateways to the primary."),
    Setting(
      "feature_gates.bootstrap", .stringMap,
      inert: .unsupported("there are no feature gates; whatever is supported is on"),
      "Initial state of feature gates, by name."),
    Setting(
      "reconnect_timeout", .duration, default: "0s", debug: "ReconnectTimeoutLAN",
      "Time after which a failed node is removed, at least 8 hours. 0 means 72 hours."),
    Setting(
      "reconnect_timeout_wan", .duration, default: "0s", debug: "ReconnectTimeoutWAN",
      "Like `reconnect_timeout`, but for the servers of other datacenters."),
    Setting(
      "server_rejoin_age_max", .duration, default: "168h", debug: "ServerRejoinAgeMax",
      "A server that has been offline for longer than this refuses to start with its old data. At least 6 hours."),
    Setting(
      "autopilot.cleanup_dead_servers", .bool, default: true, debug: "AutopilotCleanupDeadServers",
      "Removes dead servers when a new one joins."),
    Setting(
      "autopilot.last_contact_threshold", .duration, default: "200ms", debug: "AutopilotLastContactThreshold",
      "A server is unhealthy if it has had no contact with the leader for longer than this."),
    Setting(
      "autopilot.max_trailing_logs", .int, default: 250, debug: "AutopilotMaxTrailingLogs",
      "A server must get within this many log entries of the leader to become healthy."),
    Setting(
      "autopilot.min_quorum", .int, default: 0, debug: "AutopilotMinQuorum",
      "Minimum number of servers to keep when removing dead ones."),
    Setting(
      "autopilot.server_stabilization_time", .duration, default: "10s", debug: "AutopilotServerStabilizationTime",
      "How long a new server must be healthy before it becomes a voter."),
    Setting(
      "autopilot.redundancy_zone_tag", .string, default: "", debug: "AutopilotRedundancyZoneTag",
      "Node metadata key that holds a server's redundancy zone. One server per zone is a voter."),
    Setting(
      "autopilot.disable_upgrade_migration", .bool, default: false,
      debug: "AutopilotDisableUpgradeMigration", "Promotes new servers regardless of their version."),
    Setting(
      "autopilot.upgrade_version_tag", .string, default: "", debug: "AutopilotUpgradeVersionTag",
      """
      Node metadata key that holds a server's version. If it is set, newer servers replace the voters once there is \
      a complete set of them.
      """),
    Setting(
      "read_replica", .bool, default: false, debug: "ReadReplica",
      "Makes the server a read replica, which receives the Raft log and answers stale reads, but never votes."),
  ]

  static let node: [Setting] = [
    Setting(
      "node_name", .string, debug: "NodeName", "Name of the node, unique in the cluster. Defaults to the host name."),
    Setting(
      "node_id", .string, debug: "NodeID",
      "Permanent id of the node: a UUID. By default generated and saved in data_dir."),
    Setting(
      "node_meta", .stringMap, reload: .node, debug: "NodeMeta",
      "Up to 64 key/value pairs that describe the node, for filters and DNS."),
    Setting(
      "disable_host_node_id", .bool, default: true, debug: "DisableHostNodeID",
      "Generates a random node id instead of deriving it from the host."),
  ]

  static let logging: [Setting] = [
    Setting(
      "log_level", .string, default: "INFO", reload: .logging, debug: "Logging.LogLevel",
      "Minimum log level: trace, debug, info, warn or error."),
    Setting("log_json", .bool, default: false, debug: "Logging.LogJSON", "Logs in JSON format."),
    Setting(
      "log_file", .string, default: "", debug: "Logging.LogFilePath",
      "Log file, or log directory if it ends with a slash. Archived files have a timestamp in their name."),
    Setting(
      "log_rotate_bytes", .int, default: 0, debug: "Logging.LogRotateBytes",
      "Size in bytes after which the log file is rotated. 0 means no size limit."),
    Setting(
      "log_rotate_duration", .duration, default: "0s", debug: "Logging.LogRotateDuration",
      "Time after which the log file is rotated. 0 means 24 hours."),
    Setting(
      "log_rotate_max_files", .int, default: 0, debug: "Logging.LogRotateMaxFiles",
      "Number of archived log files to keep. 0 keeps all files, and -1 keeps none."),
    Setting("enable_syslog", .bool, default: false, debug: "Logging.EnableSyslog", "Also logs to syslog."),
    Setting(
      "syslog_facility", .string, default: "LOCAL0", debug: "Logging.SyslogFacility", "Facility of syslog messages."),
  ]
}
