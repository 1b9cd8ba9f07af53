import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulMeshRules
import ProconsulProxySpec

/// Something that a sidecar's service may call.
private enum SidecarUpstream: PartRecipe {
  /// An upstream that the registration declares, identified by its position there.
  case declared(Int)
  case allowed(ServiceName)
  case imported(ServiceName, peer: String)

  func make(in sidecar: Sidecar, from inputs: inout some ProxyInputs) -> (
    snapshot: SnapshotPart, outbound: [OutboundChain]
  ) {
    var draft = ProxySnapshot(draftFor: sidecar.registration, in: sidecar.scope)
    var outbound: [OutboundChain] = []
    draft.add(sidecar.plan(of: sidecar.settings(of: self)), of: sidecar, &outbound, from: &inputs)
    return (SnapshotPart(draft), outbound)
  }
}

extension Sidecar {
  /// The upstreams in the registration and, for a transparent proxy, all services that intentions allow it to call.
  fileprivate func upstreams(from inputs: inout some ProxyInputs) -> [SidecarUpstream] {
    // Services in the local datacenter have virtual IPs; all others need a port or socket.
    let places = proxy.upstreams.indices.filter { place in
      let upstream = proxy.upstreams[place]
      if upstream.hasOwnListener { return true }
      return isTransparent && isInLocalDatacenter(upstream) && !upstream.centrallyConfigured
        && upstream.destinationName != anyService && upstream.destinationPort.isEmpty
    }
    let declared = places.map(SidecarUpstream.declared)
    guard isTransparent else { return declared }

    let whole = places.map { proxy.upstreams[$0] }.filter { isInLocalDatacenter($0) && $0.destinationPort.isEmpty }
    var known = Set(whole.map { destination(of: $0).folded })
    // Pods that share a service account call each other.
    if !registration.service.isPodSidecar { known.insert(registration.identity.folded) }
    let services = inputs.answer(IntentionUpstreams(service: proxy.destinationServiceName), of: scope.namespace) ?? []
    known.reserveCapacity(known.count + services.count)
    let allowed = services.filter { known.insert($0.folded).inserted }.map(SidecarUpstream.allowed)
    // The peers' intentions are unknown here, so these are all imported services without a listener of their own.
    let imported = inputs.importedServices(in: scope.namespace).filter {
      !upstreams(to: $0).contains(where: \.hasOwnListener)
    }
    return declared + allowed + imported.map { .imported($0.serviceName, peer: $0.peer) }
  }

  private func upstreams(to service: PeeredServiceName) -> [Upstream] {
    proxy.upstreams.filter {
      $0.destinationPeer == service.peer && destination(of: $0).folded == service.serviceName.folded
    }
  }

  /// The settings of an upstream. Upstreams that the registration does not list get their settings from
  /// `service-defaults`.
  fileprivate func settings(of wanted: SidecarUpstream) -> Upstream {
    switch wanted {
    case .declared(let place):
      return proxy.upstreams[place]
    case .allowed(let service):
      let settings = proxy.upstreams.filter { $0.centrallyConfigured && $0.destinationPeer.isEmpty }
      var upstream =
        settings.first { destination(of: $0).folded == service.folded } ?? settings.first {
          $0.destinationName == anyService
        } ?? Upstream()
      upstream.destinationName = service.name
      upstream.destinationNamespace = service.namespace
      upstream.destinationPartition = service.partition
      return upstream
    case .imported(let service, let peer):
      var upstream =
        upstreams(to: PeeredServiceName(service, peer: peer)).first ?? proxy.upstreams.first {
          $0.centrallyConfigured && $0.destinationName == anyService
        } ?? Upstream()
      upstream.destinationName = service.name
      upstream.destinationNamespace = service.namespace
      upstream.destinationPeer = peer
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
    for part in inputs.partsToAdd(sidecar.upstreams(from: &inputs), in: sidecar) {
      add(part.snapshot)
      for chain in part.outbound { outbound.add(chain) }
    }
    guard sidecar.isTransparent else { return }
    let port = sidecar.proxy.transparentProxy.outboundListenerPort
    let rest = sidecar.scope.settings.transparentProxy.meshDestinationsOnly ? nil : originalDestination()
    addDestinations(of: sidecar, &outbound, rest: rest?.cluster, from: &inputs)
    let mayBeEnvoy = !sidecar.registration.service.isPodSidecar
    if let listener = outbound.listener(port: port > 0 ? port : 15001, rest: rest, mayBeEnvoy: mayBeEnvoy) {
      listeners += sidecar.onEachLoopback(listener)
    }
  }

  fileprivate mutating func add(
    _ plan: UpstreamPlan, of sidecar: Sidecar, _ outbound: inout [OutboundChain], from inputs: inout some ProxyInputs
  ) {
    if let cluster = plan.cluster(sidecar.scope, from: &inputs) {
      clusters.append(cluster)
      let filterChain = plan.filterChain(to: cluster, tracing: sidecar.options.envoyListenerTracingJSON)
      if plan.hasOwnListener {
        listeners += sidecar.listeners(of: plan, filterChain, envoyJSON: plan.config.envoyListenerJSON)
      }
      if sidecar.isTransparent, plan.destination == .peer,
        let address = inputs.importedService(plan.service, at: plan.upstream.destinationPeer).virtualAddress
      {
        outbound.append(OutboundChain(filterChain, to: [address]))
      }
      return
    }
    do throws(ServerError) {
      guard let parts = try plan.parts(sidecar.scope, from: &inputs) else { return }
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

  /// Adds an upstream that has a discovery chain.
  private mutating func add(
    _ parts: ChainParts, _ plan: UpstreamPlan, of sidecar: Sidecar, _ outbound: inout [OutboundChain],
    from inputs: inout some ProxyInputs
  ) {
    let isRedirected = sidecar.isTransparent && sidecar.isInLocalDatacenter(plan.upstream)
    let outline = isRedirected ? outline(of: parts.chain.service, from: &inputs) : nil
    let tagged = parts.leadsToOwnInstances ? outline?.clusterAddresses ?? [] : []
    let addresses =
      isRedirected ? sidecar.virtualAddresses(of: parts.chain) + tagged.filter(\.portName.isEmpty).map(\.address) : []
    // Without a listener or a virtual IP, it is unreachable.
    guard plan.hasOwnListener || !addresses.isEmpty else { return }
    let filterChain = add(parts, id: plan.id, plan, of: sidecar)
    if plan.hasOwnListener {
      listeners += sidecar.listeners(
        of: plan, filterChain, envoyJSON: parts.chain.isDefault ? plan.config.envoyListenerJSON : "")
    }
    if !parts.chain.isDefault, !(plan.config.envoyListenerJSON + plan.config.envoyClusterJSON).isEmpty {
      problems.append(
        "upstream \(plan.id): the envoy_…_json options are ignored because it has a router, splitter or resolver")
    }
    // First, because `addresses` may contain the same cluster IPs.
    if let outline, !outline.podAddresses.isEmpty {
      outbound += addClusterIPs(in: outline, parts, plan, whole: filterChain, of: sidecar)
      outbound += addPodIPs(in: outline, parts, label: filterChain.label, of: sidecar)
    }
    outbound.append(OutboundChain(filterChain, to: addresses))
    let isOwnPod =
      sidecar.registration.service.isPodSidecar && plan.service.folded == sidecar.registration.identity.folded
    if sidecar.isTransparent, !isOwnPod { addInstances(parts, label: filterChain.label, &outbound, from: &inputs) }
    if !addresses.isEmpty { addVirtualPorts(parts, plan, tagged: tagged, of: sidecar, &outbound) }
  }

  /// Nil for a service in another partition, whose addresses belong to another network.
  private func outline(of service: ServiceName, from inputs: inout some ProxyInputs) -> InstanceOutline? {
    guard service.partition == scope.partition else { return nil }
    return inputs.outline(of: HealthServiceNodes(service: service.name, connect: true), in: service.scope)
  }

  /// Routes the virtual IP and the cluster addresses of each named port of an upstream to that port.
  private mutating func addVirtualPorts(
    _ parts: ChainParts, _ plan: UpstreamPlan, tagged: Set<InstanceOutline.ClusterAddress>, of sidecar: Sidecar,
    _ outbound: inout [OutboundChain]
  ) {
    // A custom cluster stands for the default port.
    var plan = plan
    plan.config.envoyClusterJSON = ""
    for (port, assigned) in parts.chain.portVirtualIPs.sorted(by: { $0.key < $1.key }) {
      let filterChain = add(port: port, parts, plan, of: sidecar)
      outbound.append(OutboundChain(filterChain, to: sidecar.virtualAddresses(assigned)))
      for (number, places) in Dictionary(grouping: tagged.filter { $0.portName == port.folded }, by: \.port) {
        outbound.append(OutboundChain(filterChain, to: places.map(\.address), port: number))
      }
    }
  }

  /// Adds the cluster of a named port.
  ///
  /// - Returns: the filter chain for connections to it.
  mutating func add(port: String, _ parts: ChainParts, _ plan: UpstreamPlan, filter: String = "", of sidecar: Sidecar)
    -> ListenerChain
  {
    var cluster = plan.cluster(ofPort: port, parts)
    cluster.name = parts.prefix + cluster.name
    cluster.source?.filter = filter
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
  mutating func add(_ parts: ChainParts, id: String, _ plan: UpstreamPlan, of sidecar: Sidecar) -> ListenerChain {
    let chain = parts.chain
    add(parts)
    var filterChain = ListenerChain()
    filterChain.label = "upstream.\(parts.id)"
    guard parts.hasRequests else {
      filterChain.cluster = parts.startCluster
      return filterChain
    }
    var http = HTTPHandling(chain.protocol)
    http.envoyTracingJSON = sidecar.options.envoyListenerTracingJSON
    http.builtIn = BuiltInRequestOptions(opaque: plan.upstream.config)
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
    _ parts: ChainParts, label: String, _ outbound: inout [OutboundChain], from inputs: inout some ProxyInputs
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
      let filterChain = addPassthrough(to: target, parts.scope, label: label)
      outbound.append(OutboundChain(filterChain, to: instances.map(\.address.address)))
    }
  }

  /// - Returns: a filter chain that connects to the dialed address, with mutual TLS.
  mutating func addPassthrough(to target: DiscoveryTarget, _ mesh: MeshScope, label: String) -> ListenerChain {
    var cluster = ProxyCluster()
    cluster.name = "passthrough~\(target.name)"
    cluster.discovery = .original
    cluster.service = target.serviceName.label
    cluster.connectTimeout = target.connectTimeout
    cluster.tls = mesh.tls(to: target)
    clusters.append(cluster)
    var filterChain = ListenerChain()
    filterChain.label = label
    filterChain.cluster = cluster.name
    return filterChain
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
