import Model

/// What the annotations of a Service say about its instances in the catalog.
struct SyncOptions: Sendable, Equatable {
  var isWanted: Bool?
  var name: String?
  /// The name of the Service's port that instances are registered with.
  var portName: String
  /// A port that is registered as it is.
  var fixedPort: Int?
  var tags: [String]
  var meta: [String: String]
  var weights: Weights

  init(_ service: KubernetesObject, ports: [KubernetesService.Port]) throws(ObjectProblem) {
    var annotations = Annotations(of: service)
    isWanted = try annotations.flag("service-sync")
    name = try annotations.value("service-name", "a name other than consul") {
      $0.isPlainName && $0.lowercased() != "consul" ? $0 : nil
    }
    let port = try annotations.value("service-port", "a port, or the name of one") { text in
      Annotations.port(text) != nil || ports.contains { $0.name == text } ? text : nil
    }
    fixedPort = port.flatMap { Annotations.port($0) }
    portName = (fixedPort == nil ? port : nil) ?? ports.first?.name ?? ""
    tags = annotations.tags()
    meta = try annotations.meta()
    weights = try annotations.weights()
  }
}

/// The pods of one EndpointSlice.
struct ServiceEndpoints: Sendable, Equatable {
  struct Endpoint: Sendable, Equatable {
    let address: String
    let node: String
    let isReady: Bool
    /// Whether the EndpointSlice identifies this endpoint as a pod.
    let isPod: Bool
  }

  /// `namespace/name`
  let service: String
  /// By name.
  let ports: [String: Int]
  let endpoints: [Endpoint]

  init(_ slice: KubernetesObject) {
    service = "\(slice.namespace)/\(slice.labels["kubernetes.io/service-name"] ?? "")"
    ports = Dictionary(slice.json.items("ports").map { ($0.text("name"), $0.integer("port") ?? 0) }) { first, _ in first
    }
    endpoints = slice.json.items("endpoints").compactMap { endpoint in
      guard let address = endpoint.items("addresses").first?.string else { return nil }
      return Endpoint(
        address: address, node: endpoint.text("nodeName"), isReady: endpoint["conditions"]?["ready"] != false,
        isPod: endpoint.member("targetRef").text("kind") == "Pod")
    }
  }
}

/// A node's name, and its external address or else its internal one.
struct NodeAddress: Sendable, Equatable {
  let name: String
  let address: String

  init?(_ node: KubernetesObject) {
    let all = node.status.items("addresses")
    let found = ["ExternalIP", "InternalIP"].lazy.compactMap { type in all.first { $0.text("type") == type } }.first
    guard let found else { return nil }
    name = node.name
    address = found.text("address")
  }
}

/// Turns Services into instances on one node.
struct ServiceSync {
  var node: String { placement.syncNode }

  /// Where a Service is reached.
  private struct Target {
    let address: String
    let ports: [String: Int]
    var isReady = true
  }

  private let settings: SyncSettings
  private let placement: Placement
  private let slices: [String: [ServiceEndpoints]]
  private let nodes: [String: String]

  init(_ settings: SyncSettings, slices: [ServiceEndpoints], nodes: [NodeAddress], placement: Placement) {
    self.placement = placement
    self.settings = settings
    self.slices = Dictionary(grouping: slices, by: \.service)
    self.nodes = Dictionary(nodes.map { ($0.name, $0.address) }) { first, _ in first }
  }

  func instances(of service: KubernetesService, _ options: SyncOptions, cluster: String) -> [CatalogInstance] {
    let isSystem = ["kube-system", "kube-public"].contains(service.namespace)
    guard service.exportedFrom == nil, options.isWanted ?? (settings.isDefault && !isSystem) else { return [] }
    guard settings.admits(service) else { return [] }
    let name =
      options.name ?? settings.prefix + (settings.addsNamespace ? "\(service.name)-\(service.namespace)" : service.name)
    if name == "consul" { return [] }
    let own: [MetaKey: String] = [
      .externalSource: "kubernetes", .externalNamespace: service.namespace, .namespace: service.namespace,
      .serviceName: service.name, .cluster: cluster,
    ]
    // A node may have several pods; it is ready if one of them is.
    let targets = Dictionary(targets(of: service).map { ($0.address, $0) }) { $0.isReady ? $0 : $1 }
    return targets.values.map { target in
      var instance = NodeService()
      instance.service = name
      instance.scope = placement.scope(of: service.namespace)
      instance.id =
        "\(name)-\(Identifier.derived(from: "\(cluster)/\(service.namespace)/\(service.name)/\(target.address)").suffix(12))"
      instance.address = target.address
      instance.port = options.fixedPort ?? target.ports[options.portName] ?? 0
      instance.tags = [settings.tag] + options.tags
      instance.weights = options.weights
      var meta = options.meta
      for (portName, port) in target.ports { meta["port-\(portName)"] = String(port) }
      instance.meta = StringMap(meta, adding: own)
      let reason = "\(target.address) is \(target.isReady ? "ready" : "not ready")"
      return CatalogInstance(
        node: node, service: instance, readiness: .init(isReady: target.isReady, reason: reason))
    }
  }

  private func targets(of service: KubernetesService) -> [Target] {
    func ports(_ number: KeyPath<KubernetesService.Port, Int>) -> [String: Int] {
      Dictionary(service.ports.map { ($0.name, $0[keyPath: number]) }) { first, _ in first }
    }
    if !service.externalIPs.isEmpty { return service.externalIPs.map { Target(address: $0, ports: ports(\.port)) } }
    let slices = slices["\(service.namespace)/\(service.name)"] ?? []
    switch service.type {
    case "LoadBalancer": return service.ingress.map { Target(address: $0, ports: ports(\.port)) }
    case "NodePort":
      return slices.flatMap(\.endpoints).compactMap { endpoint in
        nodes[endpoint.node].map { Target(address: $0, ports: ports(\.nodePort), isReady: endpoint.isReady) }
      }
    default:
      return slices.flatMap { slice in
        slice.endpoints.map { Target(address: $0.address, ports: slice.ports, isReady: $0.isReady) }
      }
    }
  }
}

/// Which Services are synced to the catalog.
package struct SyncSettings: Sendable {
  /// Whether a Service without the annotation `service-sync` is.
  package var isDefault = true
  /// Whether its name in the catalog ends in its namespace.
  package var addsNamespace = true
  /// The prefix of a Service's name in the catalog, unless an annotation sets the name.
  package var prefix = ""
  package var tag = "k8s"
  /// Empty for all.
  package var namespaces: [String] = []
  package var deniedNamespaces: [String] = []
  package var includesClusterIPs = true

  package init() {}

  /// Whether the Service is eligible for sync. No annotation overrides this.
  func admits(_ service: KubernetesService) -> Bool {
    (namespaces.isEmpty || namespaces.contains(service.namespace)) && !deniedNamespaces.contains(service.namespace)
      && (includesClusterIPs || ["LoadBalancer", "NodePort"].contains(service.type))
  }
}
