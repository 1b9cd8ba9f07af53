import Model
import ProconsulMeshRules
import ProconsulPeering
import ProconsulProxySpec

/// The inbound path, from callers to the sidecar's service.
extension Sidecar {
  /// The service itself.
  var localCluster: ProxyCluster {
    var cluster = serviceCluster(
      envoyName(in: options.envoyLocalClusterJSON) ?? "local_app", port: proxy.defaultLocalPort)
    cluster.envoyJSON = options.envoyLocalClusterJSON
    return cluster
  }

  /// The named ports of the service besides the default one.
  var furtherPorts: [ServicePort] { proxy.localServicePorts.filter { !$0.isDefault } }

  var portClusters: [ProxyCluster] { furtherPorts.map { serviceCluster(clusterName(of: $0), port: $0.port) } }

  private func clusterName(of port: ServicePort) -> String { "local_app_\(port.name.folded)" }

  private func serviceCluster(_ name: String, port: Int) -> ProxyCluster {
    var cluster = cluster(name, port: port, options.protocol)
    cluster.service = registration.identity.label
    return cluster
  }

  /// - Parameter port: the service's port; 0 if it listens on a Unix socket.
  private func cluster(_ name: String, port: Int, _ protocol: String) -> ProxyCluster {
    var endpoint = ProxyEndpoint()
    if port == 0, !proxy.localServiceSocketPath.isEmpty {
      endpoint.socketPath = proxy.localServiceSocketPath
    } else {
      endpoint = localEndpoint(port: port)
    }
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.role = .local
    // The address may be a name such as `localhost`.
    cluster.discovery = endpoint.socketPath.isEmpty && IPAddress(endpoint.address) == nil ? .dns : .fixed
    cluster.endpoints = [endpoint]
    cluster.protocol = `protocol`
    if options.maxInboundConnections > 0 {
      cluster.limits = UpstreamLimits()
      cluster.limits?.maxConnections = options.maxInboundConnections
    }
    cluster.connectTimeout =
      options.localConnectTimeoutMs > 0
      ? GoDuration(configured: options.localConnectTimeoutMs) : DiscoveryChainCompiler.defaultConnectTimeout
    return cluster
  }

  /// Where other proxies connect.
  func publicListener(_ callers: CallerPolicy, peers: [TrustBundle]) -> ProxyListener {
    let label = "public_listener"
    let port = options.bindPort > 0 ? options.bindPort : registration.service.port
    var listener = ProxyListener(label, address, port, .inbound)
    listener.balancesConnections = options.balanceInboundConnections == exactBalance
    listener.envoyJSON = options.envoyPublicListenerJSON
    listener.chains = [meshChain(label, to: localCluster.name, callers)]
    listener.chains[0].admit(peers, scope)
    for port in furtherPorts {
      var chain = meshChain("\(label)_\(port.name.folded)", to: clusterName(of: port), callers)
      chain.match.serverNames = [scope.name(ofPort: port.name, of: registration.identity, in: scope.datacenter)]
      listener.chains.append(chain)
      listener.readsServerName = true
    }
    if proxy.knownMutualTLSMode == .permissive, isTransparent {
      listener.chains += permissiveChains(label)
      listener.isRedirected = true
    }
    return listener
  }

  /// Authenticates callers, enforces intentions, and forwards to one port of the service.
  private func meshChain(_ label: String, to cluster: String, _ callers: CallerPolicy) -> ListenerChain {
    var chain = ListenerChain()
    chain.tls = ListenerTLS()
    chain.tls?.versions = scope.incomingTLS
    chain.tls?.requiresCaller = true
    chain.callers = callers
    chain.connectionsMax = max(options.maxInboundConnections, 0)
    chain.label = label
    if ServiceProtocol.hasRequests(options.protocol) {
      let routes = RouteTable(label, to: cluster, handling: localHandling).limited(by: rateLimits)
      var http = HTTPHandling(options.protocol, routes)
      http.tellsCaller = scope.forwardsClientCert(options.protocol)
      http.normalization = scope.normalization
      http.envoyTracingJSON = options.envoyListenerTracingJSON
      chain.http = http
    } else {
      chain.cluster = cluster
    }
    return chain
  }

  /// Connections redirected from the service's own ports need no certificate.
  private func permissiveChains(_ label: String) -> [ListenerChain] {
    let further = furtherPorts.map { (port: $0.port, cluster: clusterName(of: $0)) }
    // Two names may have the same number.
    var taken: Set<Int> = []
    return ([(port: proxy.defaultLocalPort, cluster: localCluster.name)] + further).compactMap { port, cluster in
      guard taken.insert(port).inserted else { return nil }
      var open = ListenerChain()
      open.match.destinationPort = port
      open.label = "permissive_\(label)"
      open.cluster = cluster
      return open
    }
  }

  private var localHandling: ServiceRouteDestination {
    var handling = ServiceRouteDestination()
    handling.requestTimeout = Self.timeout(options.localRequestTimeoutMs)
    handling.idleTimeout = Self.timeout(options.localIdleTimeoutMs)
    return handling
  }

  /// In routes, a negative timeout means none.
  private static func timeout(_ milliseconds: Int?) -> GoDuration {
    guard let milliseconds else { return .zero }
    return GoDuration(configured: milliseconds > 0 ? milliseconds : -1)
  }

  private var address: String {
    options.bindAddress.isEmpty ? registration.listeningAddress : options.bindAddress
  }

  // MARK: Exposed paths

  /// The clusters for exposed paths on ports other than the service's.
  var exposedClusters: [ProxyCluster] {
    proxy.expose.paths.filter { $0.localPathPort != proxy.defaultLocalPort }
      .map { cluster(exposedCluster($0), port: $0.localPathPort, $0.protocol) }
  }

  private func exposedCluster(_ path: ExposePath) -> String {
    path.localPathPort == proxy.defaultLocalPort ? localCluster.name : "exposed_cluster_\(path.localPathPort)"
  }

  /// Paths that are reachable without a certificate. Those of health checks are reachable only from the proxy's host.
  var exposedListeners: [ProxyListener] {
    proxy.expose.paths.map { path in
      let letters = path.path.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
      let label = "exposed_path_filter_\(letters)_\(path.listenerPort)"
      var listener = ProxyListener("exposed_path_\(letters)", address, path.listenerPort, .inbound)
      var chain = ListenerChain()
      chain.label = label
      if path.parsedFromCheck {
        let own = IPAddress(registration.node.address).map { "\($0)/\($0.isIPv4 ? 32 : 128)" }
        chain.match.sources = ["127.0.0.1/8"] + (own.map { [$0] } ?? []) + ["::1/128"]
      }
      var match = ServiceRouteHTTPMatch()
      match.pathExact = path.path
      chain.http = HTTPHandling(
        path.protocol.isEmpty ? "http" : path.protocol, RouteTable(label, to: exposedCluster(path), match: match))
      listener.chains = [chain]
      return listener
    }
  }
}
