import Model
import ProconsulFiles
import ProconsulRaft

#if canImport(Glibc)
  import Glibc
#endif

/// Reads and atomically replaces small files.
enum SmallFile {
  /// Larger files are not ours.
  static let sizeLimit = 64 * 1024

  /// The file's text, or nil if it does not exist.
  ///
  /// - Parameter limit: bytes; a larger file is an error.
  static func read(_ path: String, limit: Int = sizeLimit) throws(AgentError) -> String? {
    let bytes: [UInt8]
    do {
      bytes = try Files.read(path, limit: limit)
    } catch {
      if error.isMissing { return nil }
      if error.isTooLarge { throw .damagedFile(path: path, reason: "larger than \(limit) bytes") }
      throw .unusableFile(path: path, reason: reason(error.code))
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
  static func replace(_ path: String, with text: String, mode: mode_t = 0o600) throws(AgentError) {
    let temporary = path + ".tmp"
    let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw .unusableFile(path: temporary, reason: reason()) }
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else {
        let problem = reason()
        close(descriptor)
        unlink(temporary)
        throw .unusableFile(path: temporary, reason: problem)
      }
      rest = rest.dropFirst(count)
    }
    // Renaming does not invalidate the descriptor.
    let problem = fsync(descriptor) == 0 && rename(temporary, path) == 0 ? nil : reason()
    close(descriptor)
    if let problem {
      unlink(temporary)
      throw .unusableFile(path: path, reason: problem)
    }
    synchronizeDirectory(of: path)
  }

  static func remove(_ path: String) {
    if unlink(path) == 0 { synchronizeDirectory(of: path) }
  }

  /// Until then, a power failure would undo the change. Not every directory can be synced, and the change is made anyway.
  private static func synchronizeDirectory(of path: String) {
    try? FileSystemDisk().synchronizeDirectory(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".")
  }

  private static func reason(_ code: Int32 = errno) -> String { String(cString: strerror(code)) }
}
