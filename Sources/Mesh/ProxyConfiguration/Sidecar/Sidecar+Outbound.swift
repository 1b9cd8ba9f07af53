import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

extension Sidecar {
  /// The upstreams in the registration and, for a transparent proxy, all services that intentions allow it to call.
  fileprivate func plans(from inputs: inout some ProxyInputs) -> [UpstreamPlan] {
    // Services in the local datacenter have virtual IPs; all others need a port or socket.
    var upstreams = proxy.upstreams.filter {
      $0.hasOwnListener
        || (isTransparent && isInLocalDatacenter($0) && !$0.centrallyConfigured && $0.destinationName != anyService
          && $0.destinationPort.isEmpty)
    }
    if isTransparent {
      let whole = upstreams.filter { isInLocalDatacenter($0) && $0.destinationPort.isEmpty }
      var known = Set(whole.map { destination(of: $0).folded })
      known.insert(registration.identity.folded)
      let settings = proxy.upstreams.filter { $0.centrallyConfigured && $0.destinationPeer.isEmpty }
      for service in inputs.answer(IntentionUpstreams(service: proxy.destinationServiceName), of: scope.namespace) ?? []
      where known.insert(service.folded).inserted {
        var upstream =
          settings.first { destination(of: $0).folded == service.folded }
          ?? settings.first { $0.destinationName == anyService } ?? Upstream()
        upstream.destinationName = service.name
        upstream.destinationNamespace = service.namespace
        upstream.destinationPartition = service.partition
        upstreams.append(upstream)
      }
      upstreams += importedUpstreams(from: &inputs)
    }
    return upstreams.map(plan)
  }

  /// The imported services that have no listener of their own. The peers' intentions are unknown here, so these are all.
  private func importedUpstreams(from inputs: inout some ProxyInputs) -> [Upstream] {
    inputs.importedServices(in: scope.namespace).compactMap { service in
      let name = service.serviceName.name
      let own = proxy.upstreams.filter {
        $0.destinationPeer == service.peer && destination(of: $0).folded == service.serviceName.folded
      }
      if own.contains(where: \.hasOwnListener) { return nil }
      var upstream =
        own.first ?? proxy.upstreams.first { $0.centrallyConfigured && $0.destinationName == anyService } ?? Upstream()
      upstream.destinationName = name
      upstream.destinationNamespace = service.serviceName.namespace
      upstream.destinationPeer = service.peer
      return upstream
    }
  }

  /// Whether it is a service in the local datacenter, and so has virtual IPs.
  fileprivate func isInLocalDatacenter(_ upstream: Upstream) -> Bool {
    upstream.knownType != .preparedQuery && upstream.destinationPeer.isEmpty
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
        let filterChain = plan.filterChain(to: cluster, tracing: tracing)
        if plan.hasOwnListener {
          listeners += sidecar.listeners(of: plan, filterChain, envoyJSON: plan.config.envoyListenerJSON)
        }
        if sidecar.isTransparent, plan.destination == .peer,
          let address = inputs.importedService(plan.service, at: plan.upstream.destinationPeer).virtualAddress
        {
          outbound.add(filterChain, to: [address])
        }
        continue
      }
      do throws(ServerError) {
        guard let parts = try plan.parts(sidecar.scope, from: &inputs) else { continue }
        if plan.upstream.destinationPort.isEmpty {
          add(parts, plan, of: sidecar, &outbound, from: &inputs)
        } else {
          let filterChain = add(port: plan.upstream.destinationPort, parts, plan, of: sidecar)
          listeners += sidecar.listeners(of: plan, filterChain, envoyJSON: plan.config.envoyListenerJSON)
        }
      } catch {
        omit("upstream \(plan.id)", error)
      }
    }
    guard sidecar.isTransparent else { return }
    let port = sidecar.proxy.transparentProxy.outboundListenerPort
    let rest = sidecar.scope.settings.transparentProxy.meshDestinationsOnly ? nil : originalDestination()
    addDestinations(of: sidecar, &outbound, rest: rest?.cluster, from: &inputs)
    if let listener = outbound.listener(port: port > 0 ? port : 15001, rest: rest) {
      listeners += sidecar.onEachLoopback(listener)
    }
  }

  /// Adds an upstream that has a discovery chain.
  private mutating func add(
    _ parts: ChainParts, _ plan: UpstreamPlan, of sidecar: Sidecar, _ outbound: inout OutboundListener,
    from inputs: inout some ProxyInputs
  ) {
    let isRedirected = sidecar.isTransparent && sidecar.isInLocalDatacenter(plan.upstream)
    let tagged = isRedirected ? clusterAddresses(of: parts, from: &inputs) : []
    let addresses =
      isRedirected ? sidecar.virtualAddresses(of: parts.chain) + tagged.filter(\.portName.isEmpty).map(\.address) : []
    // Without a listener or a virtual IP, it is unreachable.
    guard plan.hasOwnListener || !addresses.isEmpty else { return }
    var filterChain = add(parts, id: plan.id, tracing: sidecar.options.envoyListenerTracingJSON)
    filterChain.http?.builtIn = BuiltInRequestOptions(opaque: plan.upstream.config)
    if plan.hasOwnListener {
      listeners += sidecar.listeners(
        of: plan, filterChain, envoyJSON: parts.chain.isDefault ? plan.config.envoyListenerJSON : "")
    }
    if !parts.chain.isDefault, !(plan.config.envoyListenerJSON + plan.config.envoyClusterJSON).isEmpty {
      problems.append(
        "upstream \(plan.id): the envoy_…_json options are ignored because it has a router, splitter or resolver")
    }
    outbound.add(filterChain, to: addresses)
    if sidecar.isTransparent { addInstances(parts, label: filterChain.label, &outbound, from: &inputs) }
    if !addresses.isEmpty { addVirtualPorts(parts, plan, tagged: tagged, of: sidecar, &outbound) }
  }

  /// Those of the upstream's own instances in this partition. Others are in other networks.
  private func clusterAddresses(of parts: ChainParts, from inputs: inout some ProxyInputs) -> Set<
    InstanceOutline.ClusterAddress
  > {
    let service = parts.chain.service
    let isTarget = parts.chain.targets.values.contains {
      $0.serviceName == service && $0.peer.isEmpty && $0.datacenter == datacenter
    }
    guard isTarget, service.partition == scope.partition else { return [] }
    return inputs.outline(of: HealthServiceNodes(service: service.name, connect: true), in: service.scope)?
      .clusterAddresses ?? []
  }

  /// Leads the virtual IP and the cluster addresses of each named port of an upstream to that port.
  private mutating func addVirtualPorts(
    _ parts: ChainParts, _ plan: UpstreamPlan, tagged: Set<InstanceOutline.ClusterAddress>, of sidecar: Sidecar,
    _ outbound: inout OutboundListener
  ) {
    // A custom cluster stands for the default port.
    var plan = plan
    plan.config.envoyClusterJSON = ""
    for (port, assigned) in parts.chain.portVirtualIPs.sorted(by: { $0.key < $1.key }) {
      let filterChain = add(port: port, parts, plan, of: sidecar)
      outbound.add(filterChain, to: sidecar.virtualAddresses(assigned))
      for (number, places) in Dictionary(grouping: tagged.filter { $0.portName == port.folded }, by: \.port) {
        outbound.add(filterChain, to: places.map(\.address), port: number)
      }
    }
  }

  /// Adds the cluster of a named port.
  ///
  /// - Returns: the filter chain for connections to it.
  private mutating func add(port: String, _ parts: ChainParts, _ plan: UpstreamPlan, of sidecar: Sidecar)
    -> ListenerChain
  {
    let cluster = plan.cluster(ofPort: port, parts)
    clusters.append(cluster)
    extensions += parts.chain.envoyExtensions.map { ProxyExtension($0, upstream: parts.chain.service.label) }
    var filterChain = plan.filterChain(to: cluster, tracing: sidecar.options.envoyListenerTracingJSON)
    filterChain.label = "upstream.\(parts.id)"
    return filterChain
  }

  /// Adds the clusters and extensions of a discovery chain.
  mutating func add(_ parts: ChainParts) {
    clusters += parts.clusters
    extensions += parts.chain.envoyExtensions.map { ProxyExtension($0, upstream: parts.chain.service.label) }
  }

  /// Adds the clusters and routes of a chain.
  ///
  /// - Returns: the filter chain for connections to it.
  private mutating func add(_ parts: ChainParts, id: String, tracing: String) -> ListenerChain {
    let chain = parts.chain
    add(parts)
    var filterChain = ListenerChain()
    filterChain.label = "upstream.\(parts.id)"
    guard parts.hasRequests else {
      filterChain.cluster = parts.startCluster
      return filterChain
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
    filterChain.http = http
    return filterChain
  }

  // MARK: Transparent proxies

  /// Lets callers dial an instance by its own address, if its service or its registration allows that (`DialedDirectly`).
  private mutating func addInstances(
    _ parts: ChainParts, label: String, _ outbound: inout OutboundListener, from inputs: inout some ProxyInputs
  ) {
    for target in parts.chain.targets.values.sorted(by: { $0.id < $1.id })
    where target.peer.isEmpty && target.datacenter == datacenter && target.partition == scope.partition {
      let allowsAll = target.transparentProxy.dialedDirectly
      // The outline comes first, so that the instances of other services can change without a new snapshot.
      let query = HealthServiceNodes(service: target.service, connect: true)
      guard allowsAll || inputs.outline(of: query, in: target.serviceName.scope)?.hasDirectlyDialed == true else {
        continue
      }
      let instances = (EndpointSource(target, from: parts.scope).instances(from: &inputs) ?? [])
        .filter { allowsAll || $0.isDialedDirectly }
      if instances.isEmpty { continue }
      var cluster = ProxyCluster()
      cluster.name = "passthrough~\(target.name)"
      cluster.discovery = .original
      cluster.service = target.serviceName.label
      cluster.connectTimeout = target.connectTimeout
      cluster.tls = parts.scope.tls(to: target)
      clusters.append(cluster)
      var filterChain = ListenerChain()
      filterChain.label = label
      filterChain.cluster = cluster.name
      outbound.add(filterChain, to: instances.map(\.address.address))
    }
  }

  /// Passes connections to unknown destinations through.
  private mutating func originalDestination() -> ListenerChain {
    var cluster = ProxyCluster()
    cluster.name = "original-destination"
    cluster.discovery = .original
    cluster.connectTimeout = DiscoveryChainCompiler.defaultConnectTimeout
    clusters.append(cluster)
    var filterChain = ListenerChain()
    filterChain.label = "upstream.\(cluster.name)"
    filterChain.cluster = cluster.name
    return filterChain
  }
}
