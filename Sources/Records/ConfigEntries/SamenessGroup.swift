/// Clusters in which services with the same name are interchangeable.
public struct SamenessGroup: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.samenessGroup

  public var common = ConfigEntryFields(kind)
  public var defaultForFailover = false
  public var includeLocal = false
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

/// A cluster in a sameness group.
public struct SamenessGroupMember: Record {
  public var partition = ""
  public var peer = ""

  public init() {}

  public static let schema = Schema<SamenessGroupMember>("structs.SamenessGroupMember") {
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("Peer", \.peer, .omitEmpty)
  }
}
