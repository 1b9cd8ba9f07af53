import Model
import ProconsulFiles
import ProconsulSystem

/// Reads and atomically replaces small files.
enum SmallFile {
  /// Larger files are not ours.
  static let sizeMax = 64 * 1024

  /// The file's text, or nil if it does not exist.
  ///
  /// - Parameter limit: bytes; a larger file is an error.
  static func read(_ path: String, limit: Int = sizeMax) throws(AgentError) -> String? {
    let bytes: [UInt8]
    do {
      bytes = try Files.read(path, limit: limit)
    } catch {
      if error.isMissing { return nil }
      if error.isTooLarge { throw .damagedFile(path: path, reason: "larger than \(limit) bytes") }
      throw AgentError(error)
    }
    return try text(bytes, path)
  }

  private static func text(_ bytes: [UInt8], _ path: String) throws(AgentError) -> String {
    do throws(TextFile.Problem) {
      return try TextFile.string(bytes)
    } catch {
      throw .damagedFile(path: path, reason: error.description)
    }
  }

  /// Replaces the file atomically: after a crash either the old or the new one exists.
  static func replace(_ path: String, with text: String, mode: UInt32 = 0o600) throws(AgentError) {
    do {
      try FileSystem.replace(path, by: Array(text.utf8), through: path + ".tmp", permissions: mode)
    } catch {
      throw AgentError(error)
    }
    synchronizeDirectory(of: path)
  }

  static func remove(_ path: String) {
    try? FileSystem.removeFile(path)
    synchronizeDirectory(of: path)
  }

  /// Syncs the directory, because a power failure could otherwise undo the change. Errors are ignored: not every
  /// directory can be synced, and the change has been made anyway.
  private static func synchronizeDirectory(of path: String) {
    try? FileSystem.synchronizeDirectory(FileSystem.parent(of: path))
  }
}
