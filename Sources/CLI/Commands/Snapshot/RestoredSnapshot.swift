import ProconsulKernel
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects

/// The whole state of a snapshot, built in memory as a server does during a restore.
struct RestoredSnapshot {
  typealias Sink = (UnsafeRawBufferPointer) throws -> Void

  let state: RestoredState
  let metadata: SnapshotArchiveMetadata

  /// - Parameter read: passes the bytes of the state to its argument.
  /// - Throws: `SnapshotError` for a state that a server would refuse, and what `read` throws.
  init(_ read: (@escaping Sink) async throws -> SnapshotArchiveMetadata) async throws {
    var decoder: SnapshotDecoder? = SnapshotDecoder(Subjects.snapshotFormat)
    metadata = try await read { try decoder?.consume($0) }
    guard let state = try decoder.take()?.finish() else { throw SnapshotError.truncated(offset: 0) }
    if let field = state.unknownField { throw SnapshotError.unknownField(field) }
    self.state = state
  }
}
