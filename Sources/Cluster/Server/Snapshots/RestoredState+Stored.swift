import Logging
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects

extension RestoredState {
  /// Reads a snapshot in this server's storage.
  ///
  /// - Throws: also `SnapshotError.unknownField`, if the servers of Consul that sent it have what this one would lack.
  init(stored reader: any SnapshotContent, logger: Logger) throws {
    try self.init(Subjects.snapshotFormat) { try reader.read(into: $0) }
    guard let field = unknownField else { return }
    if isSentByConsul { throw SnapshotError.unknownField(field) }
    // The first release accepted such snapshots, and has run without the field since.
    logger.warning(
      "the stored snapshot has a field that this release does not know, and that has no effect",
      metadata: ["field": "\(field)"])
  }
}
