import Logging
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects

extension RestoredState {
  /// Reads a snapshot from this server's storage.
  ///
  /// - Throws: also `SnapshotError.unknownField` if it came from Consul's servers and has a field that this server
  ///   would lose.
  init(stored reader: any SnapshotContent, logger: Logger) throws {
    try self.init(Subjects.snapshotFormat) { try reader.read(into: $0) }
    guard let field = unknownField else { return }
    if isSentByConsul { throw SnapshotError.unknownField(field) }
    // The first release accepted such snapshots, and has run without the field since.
    logger.warning(
      "ignoring a field of the stored snapshot that this release does not know",
      metadata: ["field": "\(field)"])
  }
}
