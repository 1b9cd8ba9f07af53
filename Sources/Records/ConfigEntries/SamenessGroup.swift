/// Partitions and peers in which services with the same name are interchangeable.
public struct SamenessGroup: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.samenessGroup

  public var common = ConfigEntryFields(kind)
  /// Whether every service without a failover of its own fails over to the members.
  public var defaultForFailover = false
  /// Whether the group's own partition is its first member.
  public var includeLocal = false
  /// The members in order of preference.
  public var members: [SamenessGroupMember] = []

  public init() {}

  public static let schema = Schema<SamenessGroup>("structs.SamenessGroupConfigEntry") {
    $0.kind(\.common, .notOnWire)
    $0.name(\.common)
    $0.field("DefaultForFailover", \.defaultForFailover, .omitEmpty)
    $0.field("IncludeLocal", \.includeLocal, .omitEmpty)
    $0.field("Members", \.members, .nullWhenEmpty)
    $0.history(\.common)
  }
}

extension SamenessGroup: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(
    since: (1, 16), read: .mesh, write: .mesh, hashesKind: false, isNamespaced: false)

  package var referencedServices: [ServiceName] { [] }
}

/// A partition or a peer in a sameness group.
public struct SamenessGroupMember: Record, Hashable {
  public var partition = ""
  public var peer = ""

  public init() {}

  public init(partition: String) { self.partition = partition }

  public init(peer: String) { self.peer = peer }

  public static let schema = Schema<SamenessGroupMember>("structs.SamenessGroupMember") {
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty)
  }
}
