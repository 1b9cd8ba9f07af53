import Model
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulMeshRules
import ProconsulProxySpec

/// The registration, options and mesh-wide settings of a gateway.
struct Gateway: Equatable {
  let registration: ProxyRegistration
  let options: GatewayOptions
  let scope: MeshScope

  var name: String { registration.service.service }
}

extension ProxySnapshot {
  /// The snapshot of a gateway of any kind.
  static func gateway(_ registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    let service = registration.service
    let hosts = registration.certifiedHosts(from: &inputs)
    // A single server name would make the CA reject the whole certificate.
    let refused = hosts.filter(ServerNames(domain: registration.domain).areCovered)
    var snapshot = ProxySnapshot(
      registration, for: service.service, hosts: hosts.filter { !refused.contains($0) }, from: &inputs)
    snapshot.problems = refused.map { "host \($0): the certificate cannot have the name of a server" }
    let gateway = Gateway(
      registration: registration, options: GatewayOptions(opaque: service.proxy.value.config),
      scope: snapshot.meshScope(from: &inputs))
    switch service.proxyKind {
    case .ingressGateway: snapshot.addIngress(of: gateway, from: &inputs)
    case .apiGateway: snapshot.addAPI(of: gateway, from: &inputs)
    case .terminatingGateway: snapshot.addLinkedServices(of: gateway, from: &inputs)
    case .meshGateway: snapshot.addMesh(of: gateway, from: &inputs)
    case .sidecar, nil: break
    }
    if let problem = GatewayOptions.problem(about: GatewayOptions.binding, in: service.proxy.value.config) {
      var closedParts = ClosedParts()
      for listener in snapshot.listeners { closedParts.listeners[listener.id] = problem }
      snapshot.close(closedParts)
    }
    for (name, place) in gateway.options.bindAddresses.inOrder
    where !place.address.isEmpty && IPAddress(place.address) == nil {
      snapshot.closed.append("bind address \(name): \(place.address.goQuoted) is not an IP address")
    }
    return snapshot
  }
}

extension ProxyRegistration {
  /// The DNS names for the mesh certificate of a gateway that presents it to clients outside the mesh.
  fileprivate func certifiedHosts(from inputs: inout some ProxyInputs) -> [String] {
    switch service.proxyKind {
    case .ingressGateway:
      let entry = inputs.entry(IngressGateway.self, identity)
      let links = inputs.answer(CatalogGatewayServices(gateway: service.service), of: service.scope) ?? []
      return entry?.certifiedHosts(links: links, datacenter: datacenter, domain: domain) ?? []
    case .apiGateway:
      guard let entry = inputs.entry(APIGateway.self, identity) else { return [] }
      return entry.dnsNames(of: inputs.listeners(of: entry), datacenter: datacenter, domain: domain)
    case .terminatingGateway, .meshGateway, .sidecar, nil: return []
    }
  }
}

// MARK: Listeners that route by SNI

extension Gateway {
  /// One listener per bind address: the registration's and those in the options.
  ///
  /// - Parameters:
  ///   - label: the statistics prefix for traffic that matches no chain. The name of the address is appended.
  ///   - chains: for SNIs that need more than forwarding to the cluster of the same name. It takes the name of the address.
  func listeners(_ direction: TrafficDirection, label: String, chains: (String) -> [ListenerChain]) -> [ProxyListener] {
    bindAddresses.map { name, place in
      var listener = ProxyListener(name, place.address, place.port, direction)
      listener.readsServerName = true
      var rest = ListenerChain()
      rest.label = "\(label).\(name)"
      rest.goesByServerName = true
      listener.chains = chains(name) + [rest]
      return listener
    }
  }

  var bindAddresses: [(name: String, address: ServiceAddress)] {
    let service = registration.service
    var bindAddresses: [(name: String, address: ServiceAddress)] = []
    if !options.noDefaultBind {
      bindAddresses.append(("default", ServiceAddress(address: registration.listeningAddress, port: service.port)))
    }
    if options.bindTaggedAddresses {
      // Virtual addresses belong to the services behind the gateway.
      bindAddresses += service.taggedAddresses.filter { !$0.key.hasPrefix("consul-virtual") }.inOrder
    }
    for (name, place) in options.bindAddresses.inOrder {
      let address = place.address.isEmpty ? registration.listeningAddress : place.address
      bindAddresses.append((name, ServiceAddress(address: address, port: place.port)))
    }
    var taken: Set<ServiceAddress> = []
    return bindAddresses.filter { IPAddress($0.address.address) != nil && taken.insert($0.address).inserted }
  }
}

extension [String: ServiceAddress] {
  fileprivate var inOrder: [(name: String, address: ServiceAddress)] {
    sorted { bytewiseLess($0.key, $1.key) }.map { ($0.key, $0.value) }
  }
}

// MARK: Clusters that a gateway forwards to

extension Gateway {
  /// The clusters of a service and its subsets, named by their SNIs. That of the service leads to its default subset.
  ///
  /// - Parameter all: the outline of the instances that they lead to.
  func clusters(
    of service: ServiceName, _ resolver: ServiceResolver?, _ all: InstanceOutline?, isOutsideMesh: Bool,
    from inputs: inout some ProxyInputs
  ) -> [ProxyCluster] {
    var source = EndpointSource()
    source.serviceName = service
    source.isOutsideMesh = isOutsideMesh
    let subsets = (resolver?.subsets ?? [:]).sorted { bytewiseLess($0.key, $1.key) }
    let usual = resolver.flatMap { $0.subsets[$0.defaultSubset] } ?? ServiceResolverSubset()
    return ([("", usual)] + subsets.map { ($0.key, $0.value) }).map { name, subset in
      source.filter = subset.filter
      source.onlyPassing = subset.onlyPassing
      let address = TargetAddress(service: service, subset: name, datacenter: scope.datacenter)
      var cluster = cluster(
        address.serverName(trustDomain: scope.trustDomain), source,
        all?.hasHostNames == true ? source.endpoints(from: &inputs) ?? [] : [])
      if let timeout = resolver?.connectTimeout, timeout > .zero { cluster.connectTimeout = timeout }
      cluster.loadBalancer = resolver?.loadBalancer
      return cluster
    }
  }

  /// One cluster per address of an external destination. Transparent proxies encode the address in the SNI.
  func clusters(of service: ServiceName, at destination: DestinationConfig) -> [ProxyCluster] {
    destination.addresses.map { address in
      var source = EndpointSource()
      source.serviceName = service
      source.isOutsideMesh = true
      let endpoint = ProxyEndpoint(address, destination.port, weight: 1)
      var cluster = cluster(scope.name(ofDestination: address, of: service), source, fixedAt: [endpoint])
      // The discovery type in the options concerns the instances of services.
      cluster.usesEveryAddress = false
      return cluster
    }
  }

  /// A cluster whose endpoints are not instances in the catalog.
  func cluster(_ name: String, _ source: EndpointSource, fixedAt endpoints: [ProxyEndpoint]) -> ProxyCluster {
    var cluster = cluster(name, source, endpoints)
    guard cluster.discovery == .followed else { return cluster }
    cluster.discovery = .fixed
    cluster.source = nil
    cluster.endpoints = endpoints
    return cluster
  }

  /// - Parameter endpoints: the source's current endpoints. If any has a host name, the cluster uses DNS.
  func cluster(_ name: String, _ source: EndpointSource, _ endpoints: [ProxyEndpoint]) -> ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.role = .forwarded
    cluster.service = source.serviceName.label
    cluster.connectTimeout =
      options.connectTimeoutMs > 0
      ? GoDuration(configured: options.connectTimeoutMs) : DiscoveryChainCompiler.defaultConnectTimeout
    let isRemote = source.isOutsideMesh || !source.datacenter.isEmpty || !source.importer.isEmpty
    cluster.keepAlive = isRemote && options.enableKeepAlive ? options.keepAlive : nil
    let hosts = endpoints.filter(\.isNamed)
    guard let host = hosts.first(where: \.isHealthy) ?? hosts.first else {
      cluster.source = source
      return cluster
    }
    cluster.discovery = .dns
    cluster.usesEveryAddress = options.dnsDiscoveryType.uppercased() == "STRICT_DNS"
    cluster.endpoints = cluster.usesEveryAddress ? endpoints : [host]
    return cluster
  }
}

extension ProxyEndpoint {
  /// Whether it has a host name rather than an IP address.
  fileprivate var isNamed: Bool { IPAddress(address) == nil }
}
