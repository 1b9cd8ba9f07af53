package import Model

// The client interfaces of the agent: DNS, HTTP, the web UI, and their limits.
extension RuntimeConfiguration {
  package struct DNS: Sendable, Equatable {
    package enum RecursorStrategy: String, Sendable, CaseIterable { case sequential, random }

    /// Seconds in the SOA record.
    package struct SOA: Sendable, Equatable {
      package var refresh: Int
      package var retry: Int
      package var expire: Int
      package var minTTL: Int
    }

    /// Lower case, with a dot at the end.
    package var domain: String
    /// In the same form; empty: none.
    package var altDomain: String
    package var recursors: [String]
    package var recursorStrategy: RecursorStrategy
    package var recursorTimeout: GoDuration
    package var allowStale: Bool
    package var maxStale: GoDuration
    package var nodeTTL: GoDuration
    package var prefersNamespace: Bool
    /// By service name; `*` is any, `web-*` a prefix.
    package var serviceTTL: [String: GoDuration]
    package var enableTruncate: Bool
    package var onlyPassing: Bool
    package var ordersByWeight: Bool
    package var prefersLocalZone: Bool
    package var disableCompression: Bool
    package var udpAnswerLimit: Int
    package var aRecordLimit: Int
    package var nodeMetaTXT: Bool
    package var soa: SOA
    package var useCache: Bool
    package var cacheMaxAge: GoDuration

    init(_ reader: inout SettingReader) {
      domain = Self.domain(reader.string("domain"))
      altDomain = Self.domain(reader.string("alt_domain"))
      recursors = reader.expandedStrings("recursors")
      recursorStrategy = reader.choice("dns_config.recursor_strategy", as: RecursorStrategy.self) ?? .sequential
      recursorTimeout = reader.duration("dns_config.recursor_timeout")
      allowStale = reader.bool("dns_config.allow_stale")
      maxStale = reader.duration("dns_config.max_stale")
      nodeTTL = reader.duration("dns_config.node_ttl")
      prefersNamespace = reader.bool("dns_config.prefer_namespace")
      serviceTTL = reader.durationMap("dns_config.service_ttl")
      enableTruncate = reader.bool("dns_config.enable_truncate")
      onlyPassing = reader.bool("dns_config.only_passing")
      ordersByWeight = reader.bool("dns_config.order_by_weight")
      prefersLocalZone = reader.bool("dns_config.prefer_local_zone")
      disableCompression = reader.bool("dns_config.disable_compression")
      udpAnswerLimit = reader.int("dns_config.udp_answer_limit")
      aRecordLimit = reader.int("dns_config.a_record_limit")
      nodeMetaTXT = reader.bool("dns_config.enable_additional_node_meta_txt")
      soa = SOA(
        refresh: reader.int("dns_config.soa.refresh"), retry: reader.int("dns_config.soa.retry"),
        expire: reader.int("dns_config.soa.expire"), minTTL: reader.int("dns_config.soa.min_ttl"))
      useCache = reader.bool("dns_config.use_cache")
      cacheMaxAge = reader.duration("dns_config.cache_max_age")
    }

    private static func domain(_ text: String) -> String {
      text.isEmpty || text.hasSuffix(".") ? text.lowercased() : text.lowercased() + "."
    }
  }

  package struct HTTP: Sendable, Equatable {
    package var blockEndpoints: [String]
    package var responseHeaders: [String: String]
    /// Empty: all networks.
    package var allowWriteFrom: [CIDR]
    package var useCache: Bool
    /// 0 or less: 1 MiB.
    package var maxHeaderBytes: Int
    /// For all four timeouts, zero is none.
    package var readHeaderTimeout: GoDuration
    package var readTimeout: GoDuration
    package var writeTimeout: GoDuration
    package var idleTimeout: GoDuration
    package var disableUnprintableFilter: Bool
    package var disableKeyValidation: Bool

    init(_ reader: inout SettingReader) {
      blockEndpoints = reader.strings("http_config.block_endpoints")
      responseHeaders = reader.stringMap("http_config.response_headers")
      allowWriteFrom = reader.networks("http_config.allow_write_http_from")
      useCache = reader.bool("http_config.use_cache")
      maxHeaderBytes = reader.int("http_config.max_header_bytes")
      readHeaderTimeout = reader.timeout("http_config.read_header_timeout")
      readTimeout = reader.timeout("http_config.read_timeout")
      writeTimeout = reader.timeout("http_config.write_timeout")
      idleTimeout = reader.timeout("http_config.idle_timeout")
      disableUnprintableFilter = reader.bool("disable_http_unprintable_char_filter")
      disableKeyValidation = reader.bool("disable_kv_key_validation")
    }
  }

  package struct UserInterface: Sendable, Equatable {
    package struct Header: Sendable, Equatable {
      package var name: String
      package var value: String
    }

    package struct MetricsProxy: Sendable, Equatable {
      package var baseURL: String
      package var pathAllowlist: [String]
      package var addHeaders: [Header]
    }

    package var enabled: Bool
    package var directory: String
    /// Begins and ends with a slash.
    package var contentPath: String
    package var metricsProvider: String
    package var metricsProviderOptionsJSON: String
    package var metricsProxy: MetricsProxy
    package var dashboardURLTemplates: [String: String]

    init(_ reader: SettingReader) {
      enabled = reader.bool("ui_config.enabled")
      directory = reader.string("ui_config.dir")
      contentPath = Self.path(reader.string("ui_config.content_path"))
      metricsProvider = reader.string("ui_config.metrics_provider")
      metricsProviderOptionsJSON = reader.string("ui_config.metrics_provider_options_json")
      dashboardURLTemplates = reader.stringMap("ui_config.dashboard_url_templates")
      let baseURL = reader.string("ui_config.metrics_proxy.base_url")
      var allowlist = reader.strings("ui_config.metrics_proxy.path_allowlist")
      if allowlist.isEmpty, !baseURL.isEmpty, metricsProvider == "prometheus" {
        allowlist = ["/api/v1/query_range", "/api/v1/query"]
      }
      let headers = reader.values.list("ui_config.metrics_proxy.add_headers").map {
        Header(name: $0["name"]?.string ?? "", value: $0["value"]?.string ?? "")
      }
      metricsProxy = MetricsProxy(baseURL: baseURL, pathAllowlist: allowlist, addHeaders: headers)
    }

    private static func path(_ text: String) -> String {
      let middle = text.split(separator: "/").joined(separator: "/")
      return middle.isEmpty ? "/ui/" : "/\(middle)/"
    }
  }

  package struct Limits: Sendable, Equatable {
    package enum RequestMode: String, Sendable, CaseIterable {
      case disabled, permissive, enforcing

      /// The mode's number in `DebugConfig`.
      package var number: Int {
        switch self {
        case .disabled: 0
        case .permissive: 1
        case .enforcing: 2
        }
      }
    }

    package struct Overload: Sendable, Equatable {
      package var enabled: Bool
      package var maxDelay: GoDuration
      /// 0: derived from the amount of memory.
      package var maxWatches: Int
      package var maxProxies: Int

      init(_ reader: inout SettingReader) {
        enabled = reader.bool("limits.overload.enabled")
        maxDelay = reader.interval("limits.overload.max_delay")
        maxWatches = reader.int("limits.overload.max_watches")
        maxProxies = reader.int("limits.overload.max_proxies")
        if min(maxWatches, maxProxies) < 0 {
          reader.problem("limits.overload: max_watches and max_proxies must not be negative")
        }
      }
    }

    package var overload: Overload
    package var httpMaxConnectionsPerClient: Int
    /// Bytes; 0: the default.
    package var httpMaxRequestBodySize: Int
    package var httpsHandshakeTimeout: GoDuration
    package var grpcMaxConnectionsPerClient: Int
    package var rpcHandshakeTimeout: GoDuration
    package var rpcClientTimeout: GoDuration
    package var rpcMaxConnectionsPerClient: Int
    /// Requests per second; infinite: no limit.
    package var rpcRate: Double
    package var rpcMaxBurst: Int
    /// Bytes.
    package var kvMaxValueSize: Int
    /// Bytes.
    package var transactionMaxRequestLength: Int
    package var transactionMaxOperations: Int
    package var requestMode: RequestMode
    package var readRate: Double
    package var writeRate: Double
    package var xdsUpdateMaxPerSecond: Double

    init(_ reader: inout SettingReader) {
      overload = Overload(&reader)
      httpMaxConnectionsPerClient = reader.int("limits.http_max_conns_per_client")
      httpMaxRequestBodySize = reader.int("limits.http_max_request_body_size")
      if !(0...1 << 30).contains(httpMaxRequestBodySize) {
        reader.problem(
          "limits.http_max_request_body_size: bodies are kept in memory: choose from 0 to \(1 << 30) bytes")
      }
      grpcMaxConnectionsPerClient = reader.int("limits.grpc_max_conns_per_client")
      httpsHandshakeTimeout = reader.duration("limits.https_handshake_timeout")
      rpcHandshakeTimeout = reader.duration("limits.rpc_handshake_timeout")
      rpcClientTimeout = reader.duration("limits.rpc_client_timeout")
      rpcMaxConnectionsPerClient = reader.int("limits.rpc_max_conns_per_client")
      rpcRate = Self.rate(reader.double("limits.rpc_rate"))
      rpcMaxBurst = reader.int("limits.rpc_max_burst")
      kvMaxValueSize = reader.int("limits.kv_max_value_size")
      transactionMaxRequestLength = reader.int("limits.txn_max_req_len")
      transactionMaxOperations = reader.int("limits.txn_max_operations")
      if !(1...10_000).contains(transactionMaxOperations) {
        reader.problem("limits.txn_max_operations: choose from 1 to 10000")
      }
      requestMode = reader.choice("limits.request_limits.mode", as: RequestMode.self) ?? .disabled
      readRate = Self.rate(reader.double("limits.request_limits.read_rate"))
      writeRate = Self.rate(reader.double("limits.request_limits.write_rate"))
      xdsUpdateMaxPerSecond = reader.double("xds.update_max_per_second")
    }

    private static func rate(_ value: Double) -> Double { value < 0 ? .infinity : value }
  }

  package struct ExternalChecks: Sendable, Equatable {
    package var enabled: Bool
    /// "" for the agent's token.
    package var token: Secret
    package var pingInterval: GoDuration

    init(_ reader: inout SettingReader) {
      enabled = reader.bool("external_checks.enabled")
      token = Secret(reader.string("external_checks.token"))
      pingInterval = reader.interval("external_checks.ping_interval")
    }
  }

  package struct Checks: Sendable, Equatable {
    /// Whether script checks registered over HTTP may run.
    package var enableRemoteScripts: Bool
    /// Whether script checks from configuration files may run.
    package var enableLocalScripts: Bool
    package var enableAgentTLS: Bool
    package var updateInterval: GoDuration
    /// Bytes.
    package var outputMaxSize: Int
    package var discardOutput: Bool
    package var enableCentralServiceConfiguration: Bool
    /// The minimum of `deregister_critical_service_after`.
    package var deregistrationMinimum: GoDuration
    /// The anti-entropy interval.
    package var comparisonInterval: GoDuration

    init(_ reader: inout SettingReader) {
      enableRemoteScripts = reader.bool("enable_script_checks")
      enableLocalScripts = enableRemoteScripts || reader.bool("enable_local_script_checks")
      enableAgentTLS = reader.bool("enable_agent_tls_for_checks")
      updateInterval = reader.duration("check_update_interval")
      outputMaxSize = reader.int("check_output_max_size")
      discardOutput = reader.bool("discard_check_output")
      enableCentralServiceConfiguration = reader.bool("enable_central_service_config")
      deregistrationMinimum = reader.duration("check_deregister_interval_min")
      comparisonInterval = reader.interval("ae_interval")
    }
  }
}
