public import ProconsulCodec

/// An admin partition: nodes, namespaces, mesh settings and peerings that have administrators of their own.
public struct Partition: TenantRecord {
  public static let kind = "partition"

  public var name = ""
  public var description = ""
  /// Whether agents are barred from joining the partition, for example because its proxies talk directly to the
  /// servers.
  public var disableGossip = false
  /// The quota for all namespaces of the partition together. A write without this field keeps the current quota.
  public var budget: NamespaceBudget?
  /// The total usage of the partition's namespaces. Ignored in writes.
  public var usage: NamespaceUsage?
  /// When the partition was deleted. Set while its contents are being removed.
  public var deletedAt: Timestamp?
  /// Distinguishes the partition from an earlier one with the same name.
  package var id = ""
  /// The key that encrypts the gossip of the partition's agents, in base64. Only `PartitionGossipKey` returns it.
  package var gossipKey = Secret()
  /// During a key rotation, agents also accept either `nextGossipKey` or `formerGossipKey`.
  package var nextGossipKey = Secret()
  package var formerGossipKey = Secret()
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public init(name: String) { self.name = name }

  /// The partition's default namespace.
  public var scope: Scope { Scope(partition: name) }

  public static let schema = Schema<Partition>("structs.Partition") {
    $0.field("Name", \.name)
    $0.field("Description", \.description, .omitEmpty)
    $0.field("DisableGossip", \.disableGossip, .omitEmpty, aliases: ["disable_gossip"])
    $0.field("Budget", \.budget, .omitEmpty)
    $0.field("Usage", \.usage, [.omitEmpty, .omitEmptyOnWire])
    $0.field("DeletedAt", \.deletedAt, .omitEmpty, aliases: ["deleted_at"])
    $0.field("ID", \.id, .onlyOnWire)
    $0.field("GossipKey", \.gossipKey, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("NextGossipKey", \.nextGossipKey, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("FormerGossipKey", \.formerGossipKey, [.onlyOnWire, .omitEmptyOnWire])
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}
