import ProconsulFiles
import ProconsulSystem

/// Atomic and durable changes of files: after a power failure, a file has either its old or its new content, and a change that
/// has returned is not undone.
enum AtomicFile {
  /// The maximum file size in bytes: the largest request body that registers something, with every character escaped.
  static let sizeMax = 64 << 20
  static let temporarySuffix = ".tmp"

  static func write(_ bytes: [UInt8], to path: String) throws(SystemError) {
    try changingDirectory(of: path) { () throws(SystemError) in
      try FileSystem.replace(path, by: bytes, through: path + temporarySuffix)
    }
  }

  /// Runs `change`, and syncs the directory of `path`: until then, a power failure would undo the change.
  private static func changingDirectory(of path: String, _ change: () throws(SystemError) -> Void) throws(SystemError) {
    // Open the directory first: after the change, nothing may prevent syncing it.
    let directory = try OpenFile(FileSystem.parent(of: path), .directory)
    try change()
    try directory.synchronize()
  }

  static func read(_ path: String) throws(SystemError) -> [UInt8] { try Files.read(path, limit: sizeMax) }

  /// Removes a file; does nothing if it does not exist.
  static func remove(_ path: String) throws(SystemError) {
    do { try FileSystem.require([], to: path) } catch { if error.isMissing { return } }
    try changingDirectory(of: path) { () throws(SystemError) in try FileSystem.removeFile(path) }
  }

  static func makeDirectory(_ path: String) throws(SystemError) {
    if FileSystem.exists(path) { return }
    let parent = FileSystem.parent(of: path)
    if parent != path { try makeDirectory(parent) }
    try changingDirectory(of: path) { () throws(SystemError) in try FileSystem.ensureDirectory(path, permissions: 0o700)
    }
  }

  /// The sorted names of the regular files, or of another kind, in a directory; empty if the directory does not exist.
  ///
  /// - Parameter unreadable: is told if the directory exists, but cannot be read.
  /// - Throws: only if resources ran out, which must not look like an empty directory.
  static func names(
    in directory: String, of kind: FileStatus.Kind = .regular, unreadable: (SystemError) -> Void = { _ in }
  ) throws(SystemError) -> [String] {
    do {
      return try FileSystem.names(in: directory).filter { FileSystem.kind(of: "\(directory)/\($0)") == kind }
    } catch {
      if error.isShortage { throw error }
      if !error.isMissing { unreadable(error) }
      return []
    }
  }
}
