package import ProconsulKernel
package import ProconsulStore
import ProconsulSubjects

// Snapshots with all subjects.

extension StateSnapshot {
  package func write(to sink: (UnsafeRawBufferPointer) throws -> Void) throws {
    try write(Subjects.snapshotFormat, to: sink)
  }
}

extension SnapshotDecoder {
  package init() { self.init(Subjects.snapshotFormat) }
}

extension RestoredState {
  package init(reading read: (UnsafeMutableRawBufferPointer) throws -> Int) throws {
    try self.init(Subjects.snapshotFormat, reading: read)
  }
}

extension StateStore {
  /// Replaces the state by that of a snapshot stream and wakes all watches. A stream that is invalid, or that cannot be taken
  /// over whole, changes nothing.
  package func restore(reading read: (UnsafeMutableRawBufferPointer) throws -> Int) throws {
    let state = try RestoredState(reading: read)
    if let field = state.unknownField { throw SnapshotError.unknownField(field) }
    replace(with: state)
  }
}
