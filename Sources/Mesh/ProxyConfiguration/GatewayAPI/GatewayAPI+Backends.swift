import Model
import ProconsulMeshRules
import ProconsulProxySpec

extension ProxySnapshot {
  /// Adds the clusters of a backend of a Kubernetes route.
  ///
  /// - Returns: a route to those clusters. It has at least one cluster.
  mutating func route(
    to service: ServiceName, _ backend: RouteDetails.Backend, _ context: APIContext,
    from inputs: inout some ProxyInputs
  ) -> ProxyRoute {
    if backend.kind == .mesh,
      let parts = add(
        service, context.limits.config(of: service), as: backend, of: context.gateway,
        from: &inputs),
      let route = parts.routes.last, !route.clusters.isEmpty
    {
      return route
    }
    let cluster = ProxyCluster(outsideMesh: service, backend.kind, node: context.backendNode)
    clusters.append(cluster)
    var route = ProxyRoute()
    route.clusters = [WeightedCluster(cluster.name)]
    return route
  }
}

extension ProxyCluster {
  /// The cluster of a backend without a sidecar. For any other kind of backend it has no endpoints.
  ///
  /// - Parameter node: see `GatewayDetails.backendNode`. Instances of the same name on other nodes are not used.
  fileprivate init(outsideMesh service: ServiceName, _ kind: RouteDetails.BackendKind, node: String) {
    self.init()
    guard [.plain, .plainHTTP2].contains(kind), !node.isEmpty else {
      isInvalidBackend = kind != .empty
      name = isInvalidBackend ? "invalid-backend" : "no-endpoints"
      discovery = .fixed
      return
    }
    var source = EndpointSource()
    source.serviceName = service
    source.isOutsideMesh = true
    source.filter = "Node.Node == \(node.goQuoted)"
    self.source = source
    self.service = service.label
    name = "\(kind.rawValue)~\(service.label)"
    `protocol` = kind == .plainHTTP2 ? ServiceProtocol.http2.rawValue : ""
    connectTimeout = DiscoveryChainCompiler.defaultConnectTimeout
  }
}

extension ChainParts {
  /// Restricts the targets to the pods that a backend represents, and gives them separate clusters.
  mutating func restrict(to backend: RouteDetails.Backend) {
    if backend.podNamespace.isEmpty, backend.selectedBy.isEmpty { return }
    prefix = "\(backend.podNamespace)/\(backend.selectedBy)~"
    for (id, target) in chain.targets {
      var conditions: [String] = []
      if !backend.podNamespace.isEmpty {
        conditions.append("Service.Meta[\"k8s-namespace\"] == \(backend.podNamespace.goQuoted)")
      }
      // If a resolver or splitter has chosen a filter, another service or another datacenter, that choice takes
      // precedence over the selector.
      let isUsual =
        target.serviceName == chain.service && target.subset.filter.isEmpty && target.datacenter == scope.datacenter
      if isUsual, !backend.selectedBy.isEmpty { conditions.append(SelectingServices.filter(backend.selectedBy)) }
      narrow(id, by: conditions)
    }
  }
}
