import Model
import ProconsulMeshRules
import ProconsulProxySpec
import ProconsulSubjects

/// A gateway: what it is told, and where it is.
struct Gateway {
  let registration: ProxyRegistration
  let options: GatewayOptions
  let scope: MeshScope

  var name: String { registration.service.service }
}

extension ProxySnapshot {
  /// What a gateway of any kind has to do.
  static func gateway(_ registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    let service = registration.service
    let entry = service.kind == ServiceKind.ingressGateway ? inputs.entry(IngressGateway.self, service.service) : nil
    let hosts = entry?.certifiedHosts(datacenter: registration.datacenter, domain: registration.domain) ?? []
    // For one such name the authority would refuse the certificate as a whole.
    let refused = hosts.filter(ServerNames(domain: registration.domain).areCovered)
    var snapshot = ProxySnapshot(
      registration, for: service.service, hosts: hosts.filter { !refused.contains($0) }, from: &inputs)
    snapshot.problems = refused.map { "host \($0): the certificate cannot have the name of a server" }
    let gateway = Gateway(
      registration: registration, options: GatewayOptions(opaque: service.proxy.value.config),
      scope: snapshot.scope(from: &inputs))
    switch service.kind {
    case ServiceKind.ingressGateway: snapshot.addIngress(of: gateway, from: &inputs)
    case ServiceKind.apiGateway: snapshot.addAPI(of: gateway, from: &inputs)
    case ServiceKind.terminatingGateway: snapshot.addLinkedServices(of: gateway, from: &inputs)
    case ServiceKind.meshGateway: snapshot.addMesh(of: gateway, from: &inputs)
    default: break
    }
    if let complaint = GatewayOptions.complaint(about: GatewayOptions.binding, in: service.proxy.value.config) {
      var closures = Closures()
      for listener in snapshot.listeners { closures.listeners[listener.id] = complaint }
      snapshot.close(closures)
    }
    for (name, place) in gateway.options.bindAddresses.inOrder
    where !place.address.isEmpty && IPAddress(place.address) == nil {
      snapshot.closed.append("bind address \(name): \(place.address.goQuoted) is no IP address")
    }
    return snapshot
  }
}

// MARK: Listeners of gateways that callers reach by a server name

extension Gateway {
  /// One listener for each place: that of the registration, and others that the options name.
  ///
  /// - Parameters:
  ///   - label: names the traffic that no chain takes, with the name of the place behind it.
  ///   - chains: for server names that need more than a cluster of that name.
  func listeners(_ direction: TrafficDirection, label: String, _ chains: [ListenerChain]) -> [ProxyListener] {
    places.map { name, place in
      var listener = ProxyListener(name, place.address, place.port, direction)
      listener.readsServerName = true
      var rest = ListenerChain()
      rest.label = "\(label).\(name)"
      rest.goesByServerName = true
      listener.chains = chains + [rest]
      return listener
    }
  }

  var places: [(name: String, address: ServiceAddress)] {
    let service = registration.service
    var places: [(name: String, address: ServiceAddress)] = []
    if !options.noDefaultBind {
      places.append(("default", ServiceAddress(address: registration.listeningAddress, port: service.port)))
    }
    if options.bindTaggedAddresses {
      // The virtual ones belong to services behind the gateway.
      places += service.taggedAddresses.filter { !$0.key.hasPrefix("consul-virtual") }.inOrder
    }
    for (name, place) in options.bindAddresses.inOrder {
      let address = place.address.isEmpty ? registration.listeningAddress : place.address
      places.append((name, ServiceAddress(address: address, port: place.port)))
    }
    var taken: Set<ServiceAddress> = []
    return places.filter { IPAddress($0.address.address) != nil && taken.insert($0.address).inserted }
  }
}

extension [String: ServiceAddress] {
  fileprivate var inOrder: [(name: String, address: ServiceAddress)] {
    sorted { bytewiseLess($0.key, $1.key) }.map { ($0.key, $0.value) }
  }
}

// MARK: Clusters that a gateway passes connections on to

extension Gateway {
  /// The clusters of a service and of each of its subsets, under the names by which callers ask for them.
  func clusters(
    of service: String, _ resolver: ServiceResolver?, isOutsideMesh: Bool, from inputs: inout some ProxyInputs
  ) -> [ProxyCluster] {
    var source = EndpointSource()
    source.service = service
    source.isOutsideMesh = isOutsideMesh
    let all = source.endpoints(from: &inputs) ?? []
    // Most services of a datacenter are none of the mesh.
    if all.isEmpty, !isOutsideMesh { return [] }
    let subsets = (resolver?.subsets ?? [:]).sorted { bytewiseLess($0.key, $1.key) }
    return ([("", ServiceResolverSubset())] + subsets.map { ($0.key, $0.value) }).map { name, subset in
      source.filter = subset.filter
      source.onlyPassing = subset.onlyPassing
      let address = TargetAddress(service: service, subset: name, datacenter: scope.datacenter)
      var cluster = cluster(
        address.serverName(trustDomain: scope.trustDomain), source,
        all.contains(where: \.isNamed) ? source.endpoints(from: &inputs) ?? [] : [])
      if let timeout = resolver?.connectTimeout, timeout > .zero { cluster.connectTimeout = timeout }
      cluster.loadBalancer = resolver?.loadBalancer
      return cluster
    }
  }

  /// One for each address of a service outside that nobody registered. Transparent proxies know which one was called.
  func clusters(of service: String, at destination: DestinationConfig) -> [ProxyCluster] {
    destination.addresses.map { address in
      var source = EndpointSource()
      source.service = service
      source.isOutsideMesh = true
      let endpoint = ProxyEndpoint(address, destination.port, weight: 1)
      var cluster = cluster(scope.name(ofDestination: address, of: service), source, [endpoint])
      if cluster.discovery == .followed {
        (cluster.discovery, cluster.source, cluster.endpoints) = (.fixed, nil, [endpoint])
      }
      return cluster
    }
  }

  /// - Parameter endpoints: what the source has. Those that are called by a host name only DNS finds.
  func cluster(_ name: String, _ source: EndpointSource, _ endpoints: [ProxyEndpoint]) -> ProxyCluster {
    var cluster = ProxyCluster()
    cluster.name = name
    cluster.role = .forwarded
    cluster.service = source.service
    cluster.connectTimeout =
      options.connectTimeoutMs > 0
      ? GoDuration(configured: options.connectTimeoutMs) : DiscoveryChainCompiler.defaultConnectTimeout
    let isRemote = source.isOutsideMesh || !source.datacenter.isEmpty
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
  /// Whether it is called by a host name instead of an address.
  fileprivate var isNamed: Bool { IPAddress(address) == nil }
}
