/// The name of a service. Namespaces and partitions are not supported, so both are always `default`.
public struct ServiceName: Record {
  public var name = ""

  public init() {}
  public init(_ name: String) { self.name = name }

  package var namespace: String { "default" }
  package var partition: String { "default" }

  public static let schema = Schema<ServiceName>("structs.ServiceName") { $0.field("Name", \.name) }
}

/// The name of a service, with the peer that it was imported from.
public struct PeeredServiceName: Record {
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
