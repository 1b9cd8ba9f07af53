import Model

/// A request to save or restore a snapshot (wire/rpc.md, section 8).
package struct SnapshotRequest: RPCRequest {
  package static let save = 0
  package static let restore = 1

  package var datacenter = ""
  package var token = ""
  package var allowStale = false
  package var op = save

  package init() {}

  package static let schema = Schema<SnapshotRequest>("structs.SnapshotRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Token", \.token)
    $0.field("AllowStale", \.allowStale)
    $0.field("Op", \.op)
  }
}

/// The response that precedes the archive.
package struct SnapshotResponse: Record {
  /// "" for success; after an error no archive follows.
  package var error = ""
  /// Proconsul's error code, as in the body of other error responses (wire/rpc.md, section 6).
  package var errorCode = ""
  package var meta = RPCQueryMeta()

  package init() {}

  package static let schema = Schema<SnapshotResponse>("structs.SnapshotResponse") {
    $0.field("Error", \.error)
    $0.field("ErrorCode", \.errorCode, .omitEmptyOnWire)
    $0.embed(\.meta)
  }
}
