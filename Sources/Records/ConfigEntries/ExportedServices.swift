/// The services that peers and other partitions may use.
public struct ExportedServices: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.exportedServices

  public var common = ConfigEntryFields(kind)
  public var services: [ExportedService] = []
  /// Whether services outside the default namespace are exported to peers. False in entries written before release
  /// 0.4.1, so that an upgrade exports nothing new.
  package var exportsNamespacesToPeers = false

  public init() {}

  var namesNamespacesForPeers: Bool {
    services.contains {
      !Scope.default.with(namespace: $0.namespace).isDefault && $0.consumers.contains(where: \.partition.isEmpty)
    }
  }

  var namesPartitions: Bool { services.contains { $0.consumers.contains { !$0.partition.isEmpty } } }

  public static let schema = Schema<ExportedServices>("structs.ExportedServicesConfigEntry") {
    $0.kind(\.common, .notOnWire)
    $0.name(\.common)
    $0.field("Services", \.services, .omitEmpty)
    $0.field("ExportsNamespacesToPeers", \.exportsNamespacesToPeers, [.onlyOnWire, .optIn, .readOnly])
    $0.history(\.common)
  }
}

extension ExportedServices: ConfigEntryDefinition {
  // Release 1.13 introduced cluster peering; before that, the open-source edition had no use for the kind.
  package static let traits = ConfigEntryTraits(
    since: (1, 13), read: .mesh, write: .mesh, hashesKind: false, isNamespaced: false)

  package var referencedServices: [ServiceName] { [] }
}

/// An exported service and its consumers.
public struct ExportedService: Record {
  /// `*` is every service.
  public var name = ""
  public var namespace = ""
  public var consumers: [ServiceConsumer] = []

  public init() {}

  public static let schema = Schema<ExportedService>("structs.ExportedService") {
    $0.field("Name", \.name)
    $0.field("Namespace", \.namespace, .omitEmpty)
    $0.field("Consumers", \.consumers, .nullWhenEmpty)
  }
}

/// A consumer of an exported service.
public struct ServiceConsumer: Record {
  public var partition = ""
  public var peer = ""
  public var samenessGroup = ""

  public init() {}

  public static let schema = Schema<ServiceConsumer>("structs.ServiceConsumer") {
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty, aliases: ["PeerName"])
    $0.field("SamenessGroup", \.samenessGroup, .omitEmpty)
  }
}
