import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

extension Sidecar {
  /// What the service calls: what its registration names and, for a transparent proxy, all that intentions let it call.
  fileprivate func plans(from inputs: inout some ProxyInputs) -> [UpstreamPlan] {
    // Services of the own datacenter have virtual addresses; all others need a port or socket.
    var upstreams = proxy.upstreams.filter {
      $0.hasOwnListener || (isTransparent && isNear($0) && !$0.centrallyConfigured && $0.destinationName != anyService)
    }
    if isTransparent {
      var known = Set(upstreams.filter(isNear).map(\.destinationName.folded))
      known.insert(proxy.destinationServiceName.folded)
      let settings = proxy.upstreams.filter { $0.centrallyConfigured && $0.destinationPeer.isEmpty }
      for service in inputs.answer(IntentionUpstreams(service: proxy.destinationServiceName)) ?? []
      where known.insert(service.name.folded).inserted {
        var upstream =
          settings.first { $0.destinationName.isSameName(as: service.name) }
          ?? settings.first { $0.destinationName == anyService } ?? Upstream()
        upstream.destinationName = service.name
        upstreams.append(upstream)
      }
    }
    return upstreams.map { UpstreamPlan($0, gateways: proxy.meshGateway) }
  }

  /// Whether it is a service of the own datacenter, which has virtual addresses here.
  fileprivate func isNear(_ upstream: Upstream) -> Bool {
    upstream.destinationType != "prepared_query" && upstream.destinationPeer.isEmpty
      && ["", scope.datacenter].contains(upstream.datacenter)
  }
}

extension ProxySnapshot {
  /// Adds listeners, routes and clusters for everything that a sidecar's service may call.
  mutating func addUpstreams(of sidecar: Sidecar, from inputs: inout some ProxyInputs) {
    var outbound = OutboundListener()
    let tracing = sidecar.options.envoyListenerTracingJSON
    for plan in sidecar.plans(from: &inputs) {
      if let cluster = plan.cluster(sidecar.scope, from: &inputs) {
        clusters.append(cluster)
        let way = plan.way(to: cluster, tracing: tracing)
        listeners.append(plan.listener(way, envoyJSON: plan.config.envoyListenerJSON))
        continue
      }
      do throws(ServerError) {
        guard let parts = try plan.parts(sidecar.scope, from: &inputs) else { continue }
        add(parts, plan, of: sidecar, &outbound, from: &inputs)
      } catch {
        leaveOut("upstream \(plan.id)", error)
      }
    }
    guard sidecar.isTransparent else { return }
    let port = sidecar.proxy.transparentProxy.outboundListenerPort
    let rest = sidecar.scope.settings.transparentProxy.meshDestinationsOnly ? nil : originalDestination()
    addDestinations(of: sidecar, &outbound, rest: rest?.cluster, from: &inputs)
    if let listener = outbound.listener(port: port > 0 ? port : 15001, rest: rest) { listeners.append(listener) }
  }

  /// Adds a service that has a chain.
  private mutating func add(
    _ parts: ChainParts, _ plan: UpstreamPlan, of sidecar: Sidecar, _ outbound: inout OutboundListener,
    from inputs: inout some ProxyInputs
  ) {
    let addresses = sidecar.isTransparent && sidecar.isNear(plan.upstream) ? parts.chain.virtualAddresses : []
    // Without an address nobody can call it.
    guard plan.hasOwnListener || !addresses.isEmpty else { return }
    var way = add(parts, id: plan.id, tracing: sidecar.options.envoyListenerTracingJSON)
    way.http?.builtIn = BuiltInRequestOptions(opaque: plan.upstream.config)
    if plan.hasOwnListener {
      listeners.append(plan.listener(way, envoyJSON: parts.chain.isDefault ? plan.config.envoyListenerJSON : ""))
    }
    if !parts.chain.isDefault, !(plan.config.envoyListenerJSON + plan.config.envoyClusterJSON).isEmpty {
      problems.append("upstream \(plan.id): its router, splitter or resolver goes before options named envoy_…_json")
    }
    outbound.add(way, to: addresses)
    if sidecar.isTransparent { addInstances(parts, label: way.label, &outbound, from: &inputs) }
  }

  /// Adds the clusters of a chain, and what it changes of them.
  mutating func add(_ parts: ChainParts) {
    clusters += parts.clusters
    extensions += parts.chain.envoyExtensions.map { ProxyExtension($0, upstream: parts.chain.serviceName) }
  }

  /// Adds the clusters and routes of a chain.
  ///
  /// - Returns: what a listener does with connections to it.
  private mutating func add(_ parts: ChainParts, id: String, tracing: String) -> ListenerChain {
    let chain = parts.chain
    add(parts)
    var way = ListenerChain()
    way.label = "upstream.\(parts.id)"
    guard parts.hasRequests else {
      way.cluster = parts.startCluster
      return way
    }
    var http = HTTPHandling(chain.protocol)
    http.envoyTracingJSON = tracing
    if chain.isDefault {
      http.routes = RouteTable(id, host: parts.id, parts.routes)
    } else {
      var table = RouteTable(id, parts.routes)
      if parts.scope.settings.validateClusters { table.validatesClusters = true }
      routeTables.append(table)
      http.routeTable = id
    }
    way.http = http
    return way
  }

  // MARK: Transparent proxies

  /// Lets callers dial an instance by its own address, if its service allows that (`DialedDirectly`).
  private mutating func addInstances(
    _ parts: ChainParts, label: String, _ outbound: inout OutboundListener, from inputs: inout some ProxyInputs
  ) {
    for target in parts.chain.targets.values.sorted(by: { $0.id < $1.id })
    where target.transparentProxy.dialedDirectly && target.peer.isEmpty && target.datacenter == datacenter {
      var cluster = ProxyCluster()
      cluster.name = "passthrough~\(target.name)"
      cluster.discovery = .original
      cluster.service = target.service
      cluster.connectTimeout = target.connectTimeout
      cluster.tls = parts.scope.tls(to: target)
      clusters.append(cluster)
      var way = ListenerChain()
      way.label = label
      way.cluster = cluster.name
      let instances = EndpointSource(target, from: datacenter).endpoints(from: &inputs) ?? []
      outbound.add(way, to: instances.map(\.address))
    }
  }

  /// Passes connections to unknown destinations through.
  private mutating func originalDestination() -> ListenerChain {
    var cluster = ProxyCluster()
    cluster.name = "original-destination"
    cluster.discovery = .original
    cluster.connectTimeout = DiscoveryChainCompiler.defaultConnectTimeout
    clusters.append(cluster)
    var way = ListenerChain()
    way.label = "upstream.\(cluster.name)"
    way.cluster = cluster.name
    return way
  }
}

extension CompiledDiscoveryChain {
  fileprivate var virtualAddresses: [String] { (autoVirtualIPs.addresses ?? []) + (manualVirtualIPs.addresses ?? []) }
}
