import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

// Shared by ingress and API gateways, which connect external clients to the discovery chains of mesh services.

extension ProxySnapshot {
  /// Adds the clusters to which the chain of a service leads.
  ///
  /// - Parameter backend: set for a route of the Kubernetes Gateway API.
  /// - Returns: the compiled chain; nil if it is unavailable or invalid.
  mutating func add(
    _ service: ServiceName, _ config: UpstreamConfig = UpstreamConfig(), as backend: RouteDetails.Backend? = nil,
    of gateway: Gateway, from inputs: inout some ProxyInputs
  ) -> ChainParts? {
    var upstream = Upstream()
    upstream.destinationName = service.name
    let plan = UpstreamPlan(upstream, to: service, gateways: gateway.registration.service.proxy.value.meshGateway)
    do throws(ServerError) {
      guard var parts = try plan.parts(gateway.scope, from: &inputs) else { return nil }
      parts.config = config
      parts.checksAggregates = kind == ServiceKind.ingressGateway
      if let backend { parts.restrict(to: backend) }
      add(parts)
      return parts
    } catch {
      omit("service \(service.label)", error)
      return nil
    }
  }
}

extension Gateway {
  /// One listener per bind address. The port comes from the config entry, not from the address.
  func listeners(_ name: String, _ port: Int, _ chains: [ListenerChain], readsServerName: Bool = false)
    -> [ProxyListener]
  {
    bindAddresses.map(\.address.address).withoutDuplicates.map { address in
      var listener = ProxyListener(name, address, port, .outbound)
      listener.chains = chains
      listener.readsServerName = readsServerName
      return listener
    }
  }

  /// A TCP filter chain to one service; nil if its discovery chain needs HTTP.
  func tcpChain(_ service: ChainParts) -> ListenerChain? {
    guard let cluster = service.startCluster else { return nil }
    var chain = ListenerChain()
    chain.label = "upstream.\(service.id)"
    chain.cluster = cluster
    return chain
  }

  /// An HTTP filter chain that uses a route table.
  func httpChain(_ protocol: String, _ table: String, label: String) -> ListenerChain {
    var chain = ListenerChain()
    chain.label = "ingress_upstream_\(label)"
    var http = HTTPHandling(`protocol`)
    http.routeTable = table
    http.normalization = scope.normalization
    http.envoyTracingJSON = ProxyOptions(opaque: registration.service.proxy.value.config).envoyListenerTracingJSON
    chain.http = http
    return chain
  }

  func routeTable(_ name: String, _ hosts: [VirtualHost]) -> RouteTable {
    var table = RouteTable()
    table.name = name
    table.hosts = hosts
    for index in hosts.indices where hosts[index].routes.contains(where: { !$0.handling.prefixRewrite.isEmpty }) {
      table.hosts[index].routes = hosts[index].routes.flatMap(\.withRewriteGuard)
    }
    if scope.settings.validateClusters { table.validatesClusters = true }
    return table
  }
}

extension ProxyRoute {
  /// The route, preceded by a rejecting one if its rewrite could produce a dot segment: with `/public` replaced by
  /// `/static/`, `/public../admin` would become `/static/../admin`.
  fileprivate var withRewriteGuard: [ProxyRoute] {
    var condition = match ?? ServiceRouteHTTPMatch()
    let prefix = condition.pathPrefix
    let leadsIntoFolder = handling.prefixRewrite.hasSuffix("/") && handling.prefixRewrite != "/"
    guard leadsIntoFolder, !prefix.isEmpty, !prefix.hasSuffix("/") else { return [self] }
    condition.pathPrefix = prefix + ".."
    var refusal = ProxyRoute()
    refusal.match = condition
    return [refusal, self]
  }
}

extension VirtualHost {
  /// - Parameter port: the listener's port, which many clients include in the `Host` header.
  init(_ name: String, _ hosts: [String], port: Int, _ routes: [ProxyRoute]) {
    self.init()
    self.name = name
    self.routes = routes
    for domain in hosts.flatMap({ $0.contains(":") ? [$0] : [$0, "\($0):\(port)"] }) where !domains.contains(domain) {
      domains.append(domain)
    }
  }
}
