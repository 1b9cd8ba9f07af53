import Model
import ProconsulEnrollment
import ProconsulMeshRules

/// Envoy's bootstrap configuration: its identity, the agent's address, its admin port and its stats sinks. Everything else
/// arrives over xDS. Pure: the same values give the same JSON.
///
/// Envoy accepts field names in `snake_case` and `camelCase`; each field is spelled as Consul spells it.
struct EnvoyBootstrap {
  /// The agent's gRPC port.
  struct Agent: Equatable {
    var place: EnvoyAddress
    /// Without an agent: the servers, whose names Envoy resolves. It tries the next one whenever its stream ends.
    var servers: [HostPort] = []
    var usesTLS = false
    /// The trusted CA certificates (PEM); empty to trust any certificate.
    var authorities = ""
    /// Envoy's client certificate, for agents that verify incoming connections.
    var certificate: EnvoyCertificate?
  }

  var proxyID = ""
  /// The service that a sidecar fronts, or the name of a gateway.
  var service = ""
  var namespace = "default"
  var partition = "default"
  /// Empty if it is not known.
  var datacenter = ""
  /// The node of a proxy that is registered in the catalog only.
  var node = ""
  var agent = Agent(place: .socket(HostPort("127.0.0.1", 8502)))
  var token = ""
  var admin = HostPort("127.0.0.1", 19000)
  /// The access log of the admin port; nil to follow the proxy's registration.
  var adminLog: String?
  var accessLogs = AccessLogsConfig()
  /// Where `/ready` is served, for load balancers and health checks.
  var readiness: HostPort?
  var prometheus = PrometheusEndpoint()
  /// Whether to omit the tag names from before Consul 1.9.
  var omitsOldTags = false
  /// From 1.35 on, an empty list of CAs is omitted, because 1.40 rejects it.
  var version = EnvoyVersion.oldest
  /// The options of the proxy's registration.
  var options = EnvoyOptions()

  func json() throws(CommandFailure) -> Dynamic {
    if let template = try options.text(Self.templateOption) { return try fill(template) }
    var members = DynamicObject()
    members.append("admin", ["access_log": [try adminAccessLog()], "address": EnvoyAddress.socket(admin).json])
    members.append("node", nodeDescription)
    members.append(
      "layered_runtime",
      ["layers": [["name": "base", "static_layer": ["re2.max_program_size.error_level": 1_048_576]]]])
    members.append("static_resources", try staticResources())
    members.append("stats_config", try statistics())
    members.append("dynamic_resources", dynamicResources)
    let sinks = try options.statisticsSinks(proxyID: proxyID)
    if !sinks.isEmpty { members.append("stats_sinks", .array(sinks)) }
    if let interval = try flushInterval() { members.append("stats_flush_interval", .string(interval)) }
    if let tracing = try options.json("envoy_tracing_json") { members.append("tracing", tracing) }
    return .object(members)
  }

  // MARK: - Admin port and identity

  func adminAccessLog() throws(CommandFailure) -> Dynamic {
    if adminLog == nil && accessLogs.enabled {
      do throws(JSONError) {
        return ["name": "Consul Listener Filter Log", "typedConfig": try accessLogs.envoyLogger()]
      } catch {
        throw CommandFailure("Invalid proxy option AccessLogs.JSONFormat: \(error)")
      }
    }
    return [
      "name": "envoy.access_loggers.file",
      "typed_config": [
        "@type": "type.googleapis.com/envoy.extensions.access_loggers.file.v3.FileAccessLog",
        "path": .string(adminLog ?? EnvoyCommand.noLog),
      ],
    ]
  }

  private var nodeDescription: Dynamic {
    var metadata: DynamicObject = DynamicObject([
      (key: "namespace", value: .string(namespace)), (key: "partition", value: .string(partition)),
    ])
    if !node.isEmpty { metadata.append("node_name", .string(node)) }
    return ["cluster": .string(service), "id": .string(proxyID), "metadata": .object(metadata)]
  }

  // MARK: - Clusters and listeners

  static let agentCluster = "local_agent"

  func staticResources() throws(CommandFailure) -> Dynamic {
    var clusters = [agentDescription]
    clusters += try options.list("envoy_extra_static_clusters_json")
    var listeners = try options.list("envoy_extra_static_listeners_json")
    var needsAdminCluster = false
    if let place = try options.place("envoy_prometheus_bind_addr") {
      if prometheus.backendPort.isEmpty {
        needsAdminCluster = true
      } else {
        clusters.append(try prometheus.backend())
      }
      listeners.append(try prometheus.listener(at: place))
    }
    if let place = try options.place("envoy_stats_bind_addr") {
      needsAdminCluster = true
      listeners.append(
        EnvoyListener.forwarding("envoy_metrics", at: place, ["prefix": "/stats"], to: EnvoyListener.admin, "/stats"))
    }
    if let readiness {
      needsAdminCluster = true
      listeners.append(
        EnvoyListener.forwarding("envoy_ready", at: readiness, ["path": "/ready"], to: EnvoyListener.admin, "/ready"))
    }
    if needsAdminCluster { clusters.append(EnvoyListener.localCluster(EnvoyListener.admin, at: admin)) }
    if let socket = try options.collectorSocket(proxyID: proxyID) {
      clusters.append(EnvoyOptions.collector(at: socket))
    }
    var members = DynamicObject([(key: "clusters", value: .array(clusters))])
    if !listeners.isEmpty { members.append("listeners", .array(listeners)) }
    return .object(members)
  }

  private var agentDescription: Dynamic {
    var members = DynamicObject([
      (key: "name", value: .string(Self.agentCluster)),
      (key: "ignore_health_on_host_removal", value: false),
      (key: "connect_timeout", value: "1s"),
      (key: "type", value: "STATIC"),
      (key: "typed_extension_protocol_options", value: EnvoyListener.transport("http2_protocol_options")),
      (key: "loadAssignment", value: EnvoyListener.endpoint(of: Self.agentCluster, agent.place)),
    ])
    if !agent.servers.isEmpty {
      members["type"] = "STRICT_DNS"
      members["dns_lookup_family"] = "V4_PREFERRED"
      members["loadAssignment"] = EnvoyListener.endpoints(of: Self.agentCluster, agent.servers.map(EnvoyAddress.socket))
      // A machine that is gone ends no stream.
      members["upstream_connection_options"] = [
        "tcp_keepalive": ["keepalive_time": 10, "keepalive_interval": 5, "keepalive_probes": 3]
      ]
    }
    if agent.usesTLS {
      var context = DynamicObject()
      if !agent.authorities.isEmpty || version <= .lastWithEmptyAuthorities {
        context.append("validation_context", ["trusted_ca": ["inline_string": .string(agent.authorities)]])
      }
      if let certificate = agent.certificate { context.append("tls_certificates", [certificate.json]) }
      var socket = DynamicObject()
      socket.append("@type", "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext")
      socket.append("common_tls_context", .object(context))
      // Without a name, an enrolled server would present its certificate from the mesh's CA.
      if AgentAuthority.isAmong(agent.authorities) { socket.append("sni", "localhost") }
      members.append("transport_socket", ["name": "tls", "typed_config": .object(socket)])
    }
    return .object(members)
  }

  private var dynamicResources: Dynamic {
    let source: Dynamic = ["ads": [:], "initial_fetch_timeout": "0s", "resource_api_version": "V3"]
    return [
      "lds_config": source,
      "cds_config": source,
      "ads_config": [
        "api_type": "DELTA_GRPC",
        "transport_api_version": "V3",
        "grpc_services": [
          "initial_metadata": [["key": "x-consul-token", "value": .string(token)]],
          "envoy_grpc": ["cluster_name": .string(Self.agentCluster)],
        ],
      ],
    ]
  }

  // MARK: - Statistics

  /// If the collector is the only sink, Envoy flushes less often than by default.
  func flushInterval() throws(CommandFailure) -> String? {
    if let interval = try options.text("envoy_stats_flush_interval") { return interval }
    guard try options.collectorSocket(proxyID: proxyID) != nil else { return nil }
    return try options.statisticsSinks(proxyID: proxyID).count == 1 ? "60s" : nil
  }

  func statistics() throws(CommandFailure) -> Dynamic {
    if let whole = try options.json("envoy_stats_config_json") { return whole }
    var tags = try options.statisticsTags()
    tags += StatisticsTags.found(withOldNames: !omitsOldTags)
    for (name, value) in [
      ("local_cluster", service), ("consul.source.service", service), ("consul.source.namespace", namespace),
      ("consul.source.partition", partition), ("consul.source.datacenter", datacenter),
    ] where !value.isEmpty {
      tags.append(["tag_name": .string(name), "fixed_value": .string(value)])
    }
    return ["stats_tags": .array(tags), "use_all_default_tags": true]
  }
}

/// A certificate that Envoy reads from files, with its key.
struct EnvoyCertificate: Equatable {
  var certificateFile: String
  var keyFile: String

  var json: Dynamic {
    [
      "certificate_chain": ["filename": .string(certificateFile)], "private_key": ["filename": .string(keyFile)],
    ]
  }
}

/// An address that Envoy connects to or listens on.
enum EnvoyAddress: Equatable {
  case socket(HostPort)
  /// The path of a Unix domain socket.
  case pipe(String)

  var json: Dynamic {
    switch self {
    case .socket(let place):
      ["socket_address": ["address": .string(place.host), "port_value": .int(Int64(place.port))]]
    case .pipe(let path): ["pipe": ["path": .string(path)]]
    }
  }
}

extension EnvoyAddress: CustomStringConvertible {
  var description: String {
    switch self {
    case .socket(let place): place.description
    case .pipe(let path): path
    }
  }
}
