/// A value that servers share through Raft, such as a marker that the state has been migrated.
public struct SystemMetadataEntry: Record {
  public var key = ""
  /// May be the secret of a token.
  public var value = Secret()
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<SystemMetadataEntry>("structs.SystemMetadataEntry") {
    $0.field("Key", \.key)
    $0.field("Value", \.value, .secret)
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

/// Writes or deletes a system metadata entry.
public struct SystemMetadataRequest: Record {
  public enum Operation: String, Sendable { case upsert, delete }

  public var datacenter = ""
  public var op = ""
  public var entry: SystemMetadataEntry?
  public var token = ""

  public init() {}

  public init(_ operation: Operation, _ entry: SystemMetadataEntry) {
    op = operation.rawValue
    self.entry = entry
  }

  public static let schema = Schema<SystemMetadataRequest>("structs.SystemMetadataRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Op", \.op)
    $0.field("Entry", \.entry)
    $0.field("Token", \.token)
  }
}
