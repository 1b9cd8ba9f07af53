/// The name of a service or of a config entry, with its namespace.
public struct ServiceName: Record, Hashable {
  public var name = ""
  public var scope = Scope.default

  public init() {}
  public init(_ name: String) { self.name = name }

  public init(_ name: String, in scope: Scope) {
    self.name = name
    self.scope = scope
  }

  package var namespace: String { scope.namespace }
  package var partition: String { scope.partition }

  /// `[[PARTITION/]NAMESPACE/]NAME`, omitting a leading default partition and namespace.
  package var label: String { label(from: .default) }

  package init(label: String) {
    let parts = label.split(separator: "/", maxSplits: 2).map(String.init)
    guard parts.count > 1, let name = parts.last else {
      self.init(label)
      return
    }
    self.init(name, in: Scope(described: parts.dropLast().joined(separator: "/")))
  }

  /// `label` as seen from another namespace.
  package func label(from own: Scope) -> String {
    if scope == own { return name }
    return scope.isInSamePartition(as: own) ? "\(namespace)/\(name)" : "\(partition)/\(namespace)/\(name)"
  }

  /// The case-folded name, for case-insensitive comparisons.
  package var folded: ServiceName { ServiceName(name.folded, in: scope) }

  /// Whether this name matches the other service, either exactly or through a wildcard name or namespace.
  package func covers(_ other: ServiceName) -> Bool {
    (scope == other.scope || (scope.isAllNamespaces && scope.isInSamePartition(as: other.scope)))
      && (name == "*" || name.isSameName(as: other.name))
  }

  /// Orders by namespace, then by the bytes of the name.
  package func precedes(_ other: ServiceName) -> Bool {
    scope == other.scope ? bytewiseLess(name, other.name) : scope < other.scope
  }

  public static let schema = Schema<ServiceName>("structs.ServiceName") {
    $0.field("Name", \.name)
    $0.scope(\.scope)
  }
}

/// The name of a service, with the peer that it was imported from.
public struct PeeredServiceName: Record, Hashable {
  /// "" for a local service.
  public var peer = ""
  public var serviceName = ServiceName()
  /// Where snapshots of releases before 1.13 store the name.
  var formerName = ""

  public init() {}
  public init(_ name: String, peer: String = "") {
    self.peer = peer
    serviceName.name = name
  }

  package init(_ service: ServiceName, peer: String = "") {
    self.peer = peer
    serviceName = service
  }

  package var isImported: Bool { !peer.isEmpty }

  public static let schema = Schema<PeeredServiceName>("structs.PeeredServiceName") {
    $0.field("Peer", \.peer)
    $0.field("ServiceName", \.serviceName)
    $0.field("Name", \.formerName, [.hiddenInJSON, .omitEmptyOnWire, .notSelectable])
  }

  /// The same value with a name from an old snapshot moved to `serviceName`.
  public var normalized: PeeredServiceName {
    formerName.isEmpty ? self : PeeredServiceName(formerName, peer: peer)
  }
}
