import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

/// An upstream of a sidecar, with its settings from the registration and config entries.
struct UpstreamPlan {
  enum Destination: Equatable { case service, query, peer }

  let upstream: Upstream
  let service: ServiceName
  var config: UpstreamConfig
  let destination: Destination
  /// Through which mesh gateways other datacenters are reached.
  let gateways: MeshGatewayConfig

  /// - Parameter gateways: the default for all upstreams of the proxy.
  init(_ upstream: Upstream, to service: ServiceName, gateways: MeshGatewayConfig) {
    self.service = service
    self.upstream = upstream
    var config = UpstreamConfig(opaque: upstream.config)
    config.protocol = config.protocol.lowercased()
    config.passiveHealthCheck = config.passiveHealthCheck ?? config.limits?.passiveHealthCheck
    self.config = config
    if upstream.knownType == .preparedQuery {
      destination = .query
    } else {
      destination = upstream.destinationPeer.isEmpty ? .service : .peer
    }
    let modes = [upstream.meshGateway, config.meshGateway, gateways]
    self.gateways = modes.first { !$0.mode.isEmpty } ?? MeshGatewayConfig()
  }

  var name: String { upstream.destinationName }
  /// Whether it is reached at a dedicated port or socket.
  var hasOwnListener: Bool { upstream.hasOwnListener }

  /// Names its listener and its routes.
  var id: String {
    switch destination {
    case .query: "prepared_query:\(name)"
    case .peer: "\(service.label)?peer=\(upstream.destinationPeer)"
    case .service: parameters.isEmpty ? service.label : "\(service.label)?\(parameters)"
    }
  }

  private var parameters: String {
    let values = [("dc", upstream.datacenter), ("port", upstream.destinationPort)]
    return values.filter { !$0.1.isEmpty }.map { "\($0.0)=\($0.1)" }.joined(separator: "&")
  }

  /// The discovery chain with this caller's overrides; nil while the query is pending.
  ///
  /// - Throws: `ServerError` if the config entries do not compile.
  func parts(_ scope: MeshScope, from inputs: inout some ProxyInputs) throws(ServerError) -> ChainParts? {
    let overrides = DiscoveryChainOverrides(
      protocol: config.protocol, connectTimeout: GoDuration(configured: config.connectTimeoutMs), meshGateway: gateways)
    let place = upstream.datacenter == scope.datacenter ? "" : upstream.datacenter
    let query = DiscoveryChainGet(name, evaluateIn: place, overrides: overrides)
    guard let chain = try inputs.answer(query, of: service.scope)?.get() else { return nil }
    var parts = ChainParts(chain: chain, config: config, scope: scope)
    // The peers of another partition are out of reach.
    for target in chain.targets.values where !target.peer.isEmpty && target.partition == scope.namespace.partition {
      parts.peers[target.id] = inputs.importedService(target.serviceName, at: target.peer)
    }
    parts.orderFailovers(from: &inputs)
    return parts
  }

  /// - Parameter filterChain: the listener's only filter chain.
  func listener(_ filterChain: ListenerChain, envoyJSON: String) -> ProxyListener {
    let address = upstream.localBindAddress.isEmpty ? "127.0.0.1" : upstream.localBindAddress
    var listener = ProxyListener(id, address, upstream.localBindPort, .outbound)
    if upstream.localBindPort == 0 {
      listener.address = ""
      listener.socketPath = upstream.localBindSocketPath
      listener.socketMode = upstream.localBindSocketMode
    }
    listener.chains = [filterChain]
    listener.balancesConnections = config.balanceOutboundConnections == exactBalance
    listener.envoyJSON = envoyJSON
    return listener
  }
}

extension Upstream {
  var hasOwnListener: Bool { localBindPort > 0 || !localBindSocketPath.isEmpty }
}
