/// The mesh gateways through which a datacenter is reached, as published to all other datacenters.
public struct FederationState: Record {
  public var datacenter = ""
  public var meshGateways: [CheckServiceNode] = []
  public var updatedAt = Timestamp()
  /// The index of the last change in the primary datacenter, which handles all writes.
  public var primaryModifyIndex: UInt64 = 0
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<FederationState>("structs.FederationState") {
    $0.field("Datacenter", \.datacenter)
    $0.field("MeshGateways", \.meshGateways, .omitEmpty)
    $0.field("UpdatedAt", \.updatedAt)
    $0.field("PrimaryModifyIndex", \.primaryModifyIndex)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// Writes or deletes the federation state of a datacenter.
public struct FederationStateRequest: Record {
  public enum Operation: String, Sendable { case upsert, delete }

  public var datacenter = ""
  public var op = ""
  public var state: FederationState?
  public var token = ""

  public init() {}

  public init(_ operation: Operation, _ state: FederationState) {
    op = operation.rawValue
    self.state = state
  }

  public static let schema = Schema<FederationStateRequest>("structs.FederationStateRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("State", \.state)
    $0.field("Token", \.token)
  }
}
