import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

// What ingress and API gateways have in common: they take callers from outside to the chains of services of the mesh.

extension ProxySnapshot {
  /// Adds the clusters to which the chain of a service leads.
  ///
  /// - Returns: the chain as the gateway calls it; nil without one that works.
  mutating func add(
    _ service: String, _ config: UpstreamConfig = UpstreamConfig(), of gateway: Gateway,
    from inputs: inout some ProxyInputs
  ) -> ChainParts? {
    var upstream = Upstream()
    upstream.destinationName = service
    let plan = UpstreamPlan(upstream, gateways: gateway.registration.service.proxy.value.meshGateway)
    do throws(ServerError) {
      guard var parts = try plan.parts(gateway.scope, from: &inputs) else { return nil }
      parts.config = config
      add(parts)
      return parts
    } catch {
      leaveOut("service \(service)", error)
      return nil
    }
  }
}

extension Gateway {
  /// One listener at each address of the gateway. The port is that of the config entry, whichever the address names.
  func listeners(_ name: String, _ port: Int, _ chains: [ListenerChain], readsServerName: Bool = false)
    -> [ProxyListener]
  {
    var taken: Set<String> = []
    return places.map(\.address.address).filter { taken.insert($0).inserted }.map { address in
      var listener = ProxyListener(name, address, port, .outbound)
      listener.chains = chains
      listener.readsServerName = readsServerName
      return listener
    }
  }

  /// Takes bytes to one service; nil where its chain needs requests.
  func byteChain(_ service: ChainParts) -> ListenerChain? {
    guard let cluster = service.startCluster else { return nil }
    var chain = ListenerChain()
    chain.label = "upstream.\(service.id)"
    chain.cluster = cluster
    return chain
  }

  /// Takes requests to the services behind the hosts of a route table.
  func requestChain(_ protocol: String, _ table: String, label: String) -> ListenerChain {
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
    for index in hosts.indices { table.hosts[index].routes = hosts[index].routes.flatMap(\.withRewriteGuard) }
    if scope.settings.validateClusters { table.validatesClusters = true }
    return table
  }
}

extension ProxyRoute {
  /// The route, behind one that leads nowhere if its rewrite could make a dot segment: with `/public` replaced by `/static/`,
  /// `/public../admin` would become `/static/../admin`.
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
  /// - Parameter port: where callers connect: many say it with the host.
  init(_ name: String, _ hosts: [String], port: Int, _ routes: [ProxyRoute]) {
    self.init()
    self.name = name
    self.routes = routes
    for domain in hosts.flatMap({ $0.contains(":") ? [$0] : [$0, "\($0):\(port)"] }) where !domains.contains(domain) {
      domains.append(domain)
    }
  }
}
