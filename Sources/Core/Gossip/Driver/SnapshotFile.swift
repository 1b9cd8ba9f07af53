import ProconsulFiles
import ProconsulSystem
import Synchronization

/// The snapshot file of a pool. Its methods block and must run on the file thread.
final class SnapshotFile: Sendable {
  private struct State {
    var file: OpenFile?
    /// Data that could not be written yet because the disk was full or file descriptors ran out: the rest of the file, or all of
    /// it.
    var missing: [UInt8] = []
    var isMissingAll = false
  }

  let path: String
  private let state = Mutex(State())

  /// Maximum file size: snapshots are only lists of nodes.
  private static let sizeMax = 256 << 20

  init(_ path: String) { self.path = path }

  /// The content; empty if there is no file.
  ///
  /// - Throws: `file`.
  static func read(_ path: String) throws(GossipError) -> [UInt8] {
    do {
      return try Files.read(path, limit: sizeMax)
    } catch {
      if error.isMissing { return [] }
      throw .file(path: path, reason: error.isTooLarge ? "larger than \(sizeMax) bytes" : error.reason)
    }
  }

  /// Data that cannot be written is retried with the next write.
  ///
  /// - Throws: `file`.
  func append(_ bytes: [UInt8]) throws(GossipError) {
    try write { $0.missing += bytes }
  }

  /// Replaces the file atomically.
  ///
  /// - Throws: `file`.
  func replace(_ bytes: [UInt8]) throws(GossipError) {
    try write { state in
      state.missing = bytes
      state.isMissingAll = true
    }
  }

  private func write(after change: (inout State) -> Void) throws(GossipError) {
    do throws(SystemError) {
      try state.withLock { (state) throws(SystemError) in
        change(&state)
        try writeMissing(&state)
      }
    } catch {
      throw .file(path: error.path, reason: error.message)
    }
  }

  private func writeMissing(_ state: inout State) throws(SystemError) {
    if state.isMissingAll {
      try FileSystem.replace(path, by: state.missing, through: path + ".compact", permissions: 0o644)
      state = State()
    }
    // It stays open, so that appending needs no descriptor when they are scarce.
    if state.file == nil { state.file = try OpenFile(path, .append, permissions: 0o644) }
    var written = 0
    defer { state.missing.removeFirst(written) }
    try state.file?.write(state.missing, written: &written)
  }
}
