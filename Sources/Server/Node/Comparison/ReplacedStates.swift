import ProconsulKernel
package import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects

/// The states that repairs have replaced, stored as archives that `consul snapshot` can read. The majority can be
/// wrong, and then a replaced state is the last correct copy. Only an operator deletes these archives.
package struct ReplacedStates: Sendable {
  private let disk: any Disk
  private let folder: String

  package init(dataDirectory: String, disk: any Disk = FileSystemDisk()) {
    self.disk = disk
    folder = dataDirectory + "/raft"
  }

  /// Blocks until the archive is durable.
  ///
  /// - Parameter successor: the snapshot that replaces the state. The archive gets its term and servers, which a restore ignores.
  /// - Returns: the path of the archive.
  func keep(_ state: StateSnapshot, replacedBy successor: SnapshotPosition) throws -> String {
    // An archive begins with the size of its state.
    let content = try SpoolFile(in: folder)
    var size: UInt64 = 0
    try state.write(Subjects.snapshotFormat) { piece in
      try content.write(piece)
      size += UInt64(piece.count)
    }
    try content.rewind()
    var position = successor
    position.index = state.appliedIndex
    let name = "replaced-\(position.index).snap"
    try SnapshotArchiveWriter(content, size: size, at: position).save(as: name, in: folder, on: disk)
    return "\(folder)/\(name)"
  }
}
