import Logging
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects

extension RestoredState {
  /// Reads a snapshot from this server's storage.
  ///
  /// - Throws: also `SnapshotError.unknownField` if it has a field that this server would lose.
  init(stored reader: any SnapshotContent, logger: Logger) throws {
    try self.init(Subjects.snapshotFormat) { try reader.read(into: $0) }
    guard let field = unknownField else { return }
    guard FirstRelease.mayHaveStored(self) else { throw SnapshotError.unknownField(field) }
    logger.warning(
      "ignoring a field of the stored snapshot that this release does not know",
      metadata: ["field": "\(field)"])
  }
}
