public import ProconsulCodec

/// An admin partition: nodes, namespaces, mesh settings and peerings that have administrators of their own.
public struct Partition: TenantRecord {
  public static let kind = "partition"

  public var name = ""
  public var description = ""
  /// Whether no agent can join it, as for proxies that talk to the servers themselves.
  public var disableGossip = false
  /// For all its namespaces together. A write without one keeps the budget in force.
  public var budget: NamespaceBudget?
  /// What all its namespaces hold. Ignored in writes.
  public var usage: NamespaceUsage?
  /// Set while its contents are being removed.
  public var deletedAt: Timestamp?
  /// Tells it from an earlier partition of the same name.
  package var id = ""
  /// Encrypts the gossip of its agents, in base64. Only `PartitionGossipKey` returns it.
  package var gossipKey = Secret()
  /// During a rotation, agents also accept one of these two.
  package var nextGossipKey = Secret()
  package var formerGossipKey = Secret()
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public init(name: String) { self.name = name }

  /// Its default namespace.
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
