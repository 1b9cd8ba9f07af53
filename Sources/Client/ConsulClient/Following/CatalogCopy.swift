import Model

/// The nodes, instances and checks of a datacenter at one index.
public struct CatalogCopy: Sendable, Equatable {
  private struct Place: Hashable, Comparable {
    /// The node name and the instance ID are both case-folded.
    let node: String
    let id: String

    static func < (a: Place, b: Place) -> Bool { (a.node, a.id) < (b.node, b.id) }
  }

  public private(set) var index: UInt64 = 0
  /// The identity of the history that `index` belongs to.
  public private(set) var history: String?
  /// The nodes by name. Names and IDs are case-insensitive, so the keys of these dictionaries are case-folded.
  private var nodes: [String: Consul.Node] = [:]
  private var services: [String: [Place: Consul.Service]] = [:]
  /// The checks by node name, then by check ID.
  private var checks: [String: [String: Consul.HealthCheck]] = [:]

  /// - Parameter contents: the result of `Catalog.contents`.
  public init(_ contents: KVPage<CatalogChange>) { apply(contents) }

  /// Applies the next page of the feed.
  public mutating func apply(_ page: KVPage<CatalogChange>) {
    for change in page.elements { apply(change) }
    index = page.index
    history = page.history ?? history
  }

  private mutating func apply(_ change: CatalogChange) {
    let node = change.nodeName.folded
    let exists = change.operation != .deregister
    switch change.subject {
    case .node(let row): nodes[node] = exists ? row : nil
    case .instance(let row):
      let name = row.service.folded
      services[name, default: [:]][Place(node: node, id: row.id.folded)] = exists ? row : nil
      if services[name]?.isEmpty == true { services[name] = nil }
    case .check(let row):
      checks[node, default: [:]][row.checkID.folded] = exists ? row : nil
      if checks[node]?.isEmpty == true { checks[node] = nil }
    case .configEntry: break
    }
  }

  /// The names of all services, sorted.
  public var serviceNames: [String] {
    services.values.compactMap { $0.min { $0.key < $1.key }?.value.service }.sorted()
  }

  /// Like `HealthEndpoint.instances(of:)`, but does not apply the service's `DiscoveryThreshold`.
  public func instances(of service: String, onlyPassing: Bool = true) -> [Consul.Instance] {
    (services[service.folded] ?? [:]).sorted { $0.key < $1.key }.compactMap { place, service in
      guard let node = nodes[place.node] else { return nil }
      let own = (checks[place.node] ?? [:]).filter { $1.serviceID.isEmpty || $1.serviceID.folded == place.id }
      var instance = Consul.Instance()
      instance.node = node
      instance.service = service
      instance.checks = own.sorted { ($0.value.serviceID, $0.key) < ($1.value.serviceID, $1.key) }.map(\.value)
      return onlyPassing && instance.status != .passing ? nil : instance
    }
  }
}
