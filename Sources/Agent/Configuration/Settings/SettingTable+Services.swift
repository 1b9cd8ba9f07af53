import Model

// Checks, limits, DNS, HTTP API and web UI.
extension SettingTable {
  static let checks: [Setting] = [
    Setting(
      "enable_script_checks", .bool, default: false,
      "Enables script checks, including those registered over HTTP. Use enable_local_script_checks instead."),
    Setting(
      "enable_local_script_checks", .bool, default: false, debug: "EnableLocalScriptChecks",
      "Enables script checks defined in configuration files."),
    Setting(
      "enable_agent_tls_for_checks", .bool, default: false, debug: "EnableAgentTLSForChecks",
      """
      Checks present the agent's certificate and trust its CAs. A target's certificate may name its host or the agent \
      (`server_name`, or the node name).
      """),
    Setting(
      "check_update_interval", .duration, default: "5m", debug: "CheckUpdateInterval",
      """
      How often a check's changed output is synced to the catalog while its status stays the same. 0 syncs every \
      change.
      """),
    Setting(
      "check_output_max_size", .int, default: 4096, debug: "CheckOutputMaxSize",
      "Maximum size of check output, in bytes."),
    Setting(
      "discard_check_output", .bool, default: false, reload: .checks, debug: "DiscardCheckOutput",
      "Discards check output."),
    Setting(
      "enable_central_service_config", .bool, default: true, debug: "EnableCentralServiceConfig",
      "Merges proxy-defaults and service-defaults into registered proxies and gateways."),
    Setting(
      "external_checks.enabled", .bool, default: false, traits: [.ours],
      """
      Runs the checks of nodes with the metadata `external-node=true`. All agents with this option divide the checks \
      among themselves.
      """),
    Setting(
      "external_checks.token", .string, default: "", traits: [.ours, .secret],
      "Token that reads and updates the checks of external nodes. Defaults to the agent's token."),
    Setting(
      "external_checks.ping_interval", .duration, default: "10s", traits: [.ours],
      "How often nodes with the metadata `external-probe=true` are pinged."),
  ]

  static let limits: [Setting] = [
    Setting(
      "limits.http_max_conns_per_client", .int, default: 200, reload: .http, debug: "HTTPMaxConnsPerClient",
      """
      Maximum number of open HTTP and HTTPS connections per client address. With HTTP/2, an address can have 50 \
      times this number of open requests.
      """),
    Setting(
      "limits.http_max_request_body_size", .int, default: 8_388_608,
      """
      Maximum size of a request body, in bytes. 0 selects the default. Keys, transactions and snapshots have their \
      own limits.
      """
    ),
    Setting(
      "limits.grpc_max_conns_per_client", .int, default: 2000,
      "Maximum number of open gRPC connections per client address. 0 means no limit. Each Envoy uses one connection."),
    Setting(
      "limits.https_handshake_timeout", .duration, default: "5s", debug: "HTTPSHandshakeTimeout",
      "Timeout for TLS handshakes of the HTTPS listener."),
    Setting(
      "limits.rpc_handshake_timeout", .duration, default: "5s", debug: "RPCHandshakeTimeout",
      "Timeout for the handshake of RPC connections to a server."),
    Setting(
      "limits.rpc_client_timeout", .duration, default: "60s", reload: .calls, debug: "RPCClientTimeout",
      "Timeout for RPC responses on clients."),
    Setting(
      "limits.rpc_max_conns_per_client", .int, default: 100, reload: .calls, debug: "RPCMaxConnsPerClient",
      "Maximum open RPC connections to a server per address."),
    Setting(
      "limits.rpc_rate", .double, default: -1, reload: .calls,
      "Maximum number of RPC requests per second that a client agent sends. -1 means no limit."),
    Setting(
      "limits.rpc_max_burst", .int, default: 1000, reload: .calls, debug: "RPCMaxBurst",
      "Maximum burst of RPC requests of a client agent."),
    Setting(
      "limits.kv_max_value_size", .int, default: 524288, debug: "KVMaxValueSize",
      "Maximum size of values in the key/value store, in bytes."),
    Setting(
      "limits.txn_max_req_len", .int, default: 524288, debug: "TxnMaxReqLen",
      "Maximum size of a transaction body, in bytes; the larger of this and kv_max_value_size applies."),
    Setting(
      "limits.txn_max_operations", .int, default: 128, traits: [.ours],
      "Maximum number of operations in a transaction that this agent's API accepts, up to 10000."),
    Setting(
      "limits.request_limits.mode", .string, default: "disabled", reload: .requestLimits,
      "Mode of the request limits: disabled, permissive (log only) or enforcing (reject)."),
    Setting(
      "limits.request_limits.read_rate", .double, default: -1, reload: .requestLimits,
      "Maximum number of reads per second on a server. -1 means no limit."),
    Setting(
      "limits.request_limits.write_rate", .double, default: -1, reload: .requestLimits,
      "Maximum number of writes per second on a server. -1 means no limit."),
    Setting(
      "limits.overload.enabled", .bool, default: true, traits: [.ours],
      "Rejects requests with status 429 when the agent cannot keep up."),
    Setting(
      "limits.overload.max_delay", .duration, default: "1s", traits: [.ours],
      "How long reads and writes can wait in the queue before the agent starts to reject some of them."),
    Setting(
      "limits.overload.max_watches", .int, default: 0, traits: [.ours],
      "Maximum number of concurrent blocking queries. 0 allows one per 16 KiB of memory."),
    Setting(
      "limits.overload.max_proxies", .int, default: 0, traits: [.ours],
      """
      Maximum number of connected Envoys. The same limit applies separately to proxyless gRPC clients. 0 allows one \
      per 256 KiB of memory.
      """),
    Setting(
      "xds.update_max_per_second", .double, default: 250, reload: .proxies, debug: "XDSUpdateRateLimit",
      "Maximum configuration updates per second, for all proxies together."),
  ]

  static let performance: [Setting] = [
    Setting(
      "performance.leave_drain_time", .duration, default: "5s", debug: "LeaveDrainTime",
      "How long a leaving server keeps answering requests."),
    Setting(
      "performance.raft_multiplier", .int, default: 5, "Scales Raft timeouts: 1 for production, up to 10."),
    Setting(
      "performance.rpc_hold_timeout", .duration, default: "7s", debug: "RPCHoldTimeout",
      "How long requests wait for a leader."),
    Setting(
      "performance.grpc_keepalive_interval", .duration, default: "30s", debug: "GRPCKeepaliveInterval",
      "How often servers send keepalive pings to idle gRPC clients."),
    Setting(
      "performance.grpc_keepalive_timeout", .duration, default: "20s", debug: "GRPCKeepaliveTimeout",
      "Timeout for keepalive pings."),
    Setting(
      "performance.enable_xds_load_balancing", .bool, default: true, debug: "EnableXDSLoadBalancing",
      "Balances proxy connections across the servers."),
  ]

  static let dns: [Setting] = [
    Setting("domain", .string, default: "consul.", debug: "DNSDomain", "The domain served by the DNS server."),
    Setting("alt_domain", .string, default: "", debug: "DNSAltDomain", "An alternative domain with the same content."),
    Setting(
      "recursors", .strings, default: [], reload: .dns, debug: "DNSRecursors",
      "Upstream DNS servers for all other names, tried in order."),
    Setting(
      "dns_config.allow_stale", .bool, default: true, reload: .dns, debug: "DNSAllowStale",
      "Allows any server to answer, not only the leader."),
    Setting(
      "dns_config.max_stale", .duration, default: "87600h", reload: .dns, debug: "DNSMaxStale",
      "Maximum age of a stale response. If a server's data is older, the agent queries the leader instead."),
    Setting(
      "dns_config.prefer_namespace", .bool, default: false, reload: .dns,
      "With namespaces, treats a single label after `service` as a namespace instead of a datacenter."),
    Setting(
      "dns_config.node_ttl", .duration, default: "0s", reload: .dns, debug: "DNSNodeTTL",
      "TTL of node lookups."),
    Setting(
      "dns_config.service_ttl", .durationMap, reload: .dns,
      "TTL of service lookups, by service name. `*` matches any service, and `web-*` matches a prefix."),
    Setting(
      "dns_config.enable_truncate", .bool, default: false, reload: .dns, debug: "DNSEnableTruncate",
      "Sets the truncated flag if records were omitted from a UDP answer."),
    Setting(
      "dns_config.only_passing", .bool, default: false, reload: .dns, debug: "DNSOnlyPassing",
      "Omits instances with checks in warning state."),
    Setting(
      "dns_config.order_by_weight", .bool, default: false, reload: .dns,
      """
      Makes an instance's chance of being listed first proportional to its weight. By default all instances have the \
      same chance.
      """),
    Setting(
      "dns_config.prefer_local_zone", .bool, default: false, reload: .dns,
      "Lists the instances in the client's zone first, followed by those in the client's region (see `locality`)."),
    Setting(
      "dns_config.recursor_strategy", .string, default: "sequential", reload: .dns,
      debug: "DNSRecursorStrategy", "Order of the recursors: sequential or random."),
    Setting(
      "dns_config.recursor_timeout", .duration, default: "2s", reload: .dns, debug: "DNSRecursorTimeout",
      "Timeout for each recursor."),
    Setting(
      "dns_config.disable_compression", .bool, default: false, reload: .dns, debug: "DNSDisableCompression",
      "Disables name compression in answers."),
    Setting(
      "dns_config.udp_answer_limit", .int, default: 3, reload: .dns, debug: "DNSUDPAnswerLimit",
      "Maximum number of records in a UDP answer to clients without EDNS."),
    Setting(
      "dns_config.a_record_limit", .int, default: 0, reload: .dns, debug: "DNSARecordLimit",
      "Maximum number of addresses in a response. 0 means no limit."),
    Setting(
      "dns_config.enable_additional_node_meta_txt", .bool, default: true, reload: .dns,
      debug: "DNSNodeMetaTXT", "Adds node metadata as TXT records."),
    Setting(
      "dns_config.soa.refresh", .int, default: 3600, reload: .dns, debug: "DNSSOA.Refresh",
      "Refresh time of the SOA record, in seconds."),
    Setting(
      "dns_config.soa.retry", .int, default: 600, reload: .dns, debug: "DNSSOA.Retry",
      "Retry time of the SOA record, in seconds."),
    Setting(
      "dns_config.soa.expire", .int, default: 86400, reload: .dns, debug: "DNSSOA.Expire",
      "Expiry time of the SOA record, in seconds."),
    Setting(
      "dns_config.soa.min_ttl", .int, default: 0, reload: .dns, debug: "DNSSOA.Minttl",
      "TTL of negative answers, in seconds."),
    Setting(
      "dns_config.use_cache", .bool, default: false, reload: .dns, debug: "DNSUseCache",
      "Answers from the agent's cache."),
    Setting(
      "dns_config.cache_max_age", .duration, default: "0s", reload: .dns, debug: "DNSCacheMaxAge",
      "Maximum age of cached responses. 0 means no limit."),
  ]

  static let http: [Setting] = [
    Setting(
      "http_config.block_endpoints", .strings, default: [], reload: .http, debug: "HTTPBlockEndpoints",
      "Prefixes of API paths to block."),
    Setting(
      "http_config.response_headers", .stringMap, reload: .http, debug: "HTTPResponseHeaders",
      "Headers to add to every response."),
    Setting(
      "http_config.allow_write_http_from", .strings, default: [], reload: .http, debug: "AllowWriteHTTPFrom",
      "Networks that are allowed to use the agent's write endpoints. An empty list allows all networks."),
    Setting("http_config.use_cache", .bool, default: true, debug: "HTTPUseCache", "Supports `?cached` in requests."),
    Setting(
      "http_config.max_header_bytes", .int, default: 0, debug: "HTTPMaxHeaderBytes",
      "Maximum size of request headers, in bytes. 0 means 1 MiB."),
    Setting(
      "http_config.read_header_timeout", .duration, default: "10s",
      "Time that a client has to send the headers of a request. 0 means no limit."),
    Setting(
      "http_config.read_timeout", .duration, default: "0s",
      "Time that a client has to send the body of a request. It also caps the time for the headers. 0 means no limit."),
    Setting(
      "http_config.write_timeout", .duration, default: "0s",
      """
      Time that a client has to receive a response. 0 means no limit. Waiting blocking queries and log streams are \
      exempt.
      """
    ),
    Setting(
      "http_config.idle_timeout", .duration, default: "0s",
      "Time after which an idle connection is closed. 0 keeps idle connections open."),
    Setting(
      "disable_http_unprintable_char_filter", .bool, default: false, debug: "DisableHTTPUnprintableCharFilter",
      "Accepts unprintable characters in paths, so that you can delete old keys that contain them."),
    Setting(
      "disable_kv_key_validation", .bool, default: false, debug: "DisableKVKeyValidation",
      "Accepts keys with `..` in their path, and keys with leading or trailing spaces."),
  ]

  static let userInterface: [Setting] = [
    Setting("ui_config.enabled", .bool, default: false, debug: "UIConfig.Enabled", "Enables the web UI."),
    Setting(
      "ui_config.dir", .string, default: "", debug: "UIConfig.Dir",
      "Directory of a custom web UI to serve instead of the built-in one."),
    Setting(
      "ui_config.content_path", .string, default: "/ui/", debug: "UIConfig.ContentPath", "URL path of the web UI."),
    Setting(
      "ui_config.metrics_provider", .string, default: "",
      debug: "UIConfig.MetricsProvider",
      "Set it to `prometheus` to show traffic in the topology view."),
    Setting(
      "ui_config.metrics_provider_files", .strings, default: [], inert: .noProviderScripts,
      debug: "UIConfig.MetricsProviderFiles",
      "Absolute paths of scripts with metrics providers."),
    Setting(
      "ui_config.metrics_provider_options_json", .string, default: "", inert: .noProviderScripts,
      debug: "UIConfig.MetricsProviderOptionsJSON",
      "Options of the metrics provider, as a JSON string."),
    Setting(
      "ui_config.metrics_proxy.base_url", .string, default: "",
      debug: "UIConfig.MetricsProxy.BaseURL",
      "Metrics server to which the agent forwards requests."),
    Setting(
      "ui_config.metrics_proxy.path_allowlist", .strings,
      debug: "UIConfig.MetricsProxy.PathAllowlist",
      "Allowed paths on the metrics server. Defaults to the two query endpoints of Prometheus."),
    Setting(
      "ui_config.metrics_proxy.add_headers", .blocks(namedValue),
      "Headers for requests to the metrics server."),
    Setting(
      "ui_config.dashboard_url_templates", .stringMap,
      debug: "UIConfig.DashboardURLTemplates",
      "URL templates for links to dashboards, by kind. The key `service` holds the template for services."),
  ]

  private static let namedValue: [Setting] = [
    Setting("name", .string, "Name of the header."),
    Setting("value", .string, traits: [.secret], "Value of the header."),
  ]

  static let definitions: [Setting] = [
    Setting("service", .definitions(.service), reload: .definitions, "A service of this node."),
    Setting("services", .definitions(.service), reload: .definitions, "Services of this node."),
    Setting("check", .definitions(.check), reload: .definitions, "A check of this node."),
    Setting("checks", .definitions(.check), reload: .definitions, "Checks of this node."),
    Setting("watches", .objects, reload: .watches, "Watches with their handlers."),
    Setting(
      "config_entries.bootstrap", .objects, reload: .configEntries,
      "Config entries that the leader writes if they are missing."),
  ]
}
