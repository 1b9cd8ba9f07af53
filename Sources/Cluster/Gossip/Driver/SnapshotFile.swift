import Glibc
import ProconsulFiles

/// The snapshot file of a pool. Its methods block and must run on the file thread.
///
/// Sendable: used by one thread at a time, the file thread of its pool.
final class SnapshotFile: @unchecked Sendable {
  private let path: String
  private var descriptor: Int32 = -1
  /// Data that could not be written yet because the disk was full or file descriptors ran out: the rest of the file, or all of
  /// it.
  private var missing: [UInt8] = []
  private var isMissingAll = false

  /// Maximum file size: snapshots are only lists of nodes.
  private static let sizeMaximum = 256 << 20

  init(_ path: String) { self.path = path }

  deinit {
    if descriptor >= 0 { close(descriptor) }
  }

  /// The content; empty if there is no file.
  ///
  /// - Throws: `file`.
  static func read(_ path: String) throws(GossipError) -> [UInt8] {
    do {
      return try Files.read(path, limit: sizeMaximum)
    } catch {
      if error.isMissing { return [] }
      throw .file(path: path, reason: error.isTooLarge ? "larger than \(sizeMaximum) bytes" : error.reason)
    }
  }

  /// Data that cannot be written is retried with the next write.
  ///
  /// - Throws: `file`.
  func append(_ bytes: [UInt8]) throws(GossipError) {
    missing += bytes
    if isMissingAll { return try replace(missing) }
    if descriptor < 0 {
      descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
      if descriptor < 0 { throw Self.failure(path) }
    }
    try Self.write(&missing, to: descriptor, path)
  }

  /// Replaces the file atomically.
  ///
  /// - Throws: `file`.
  func replace(_ bytes: [UInt8]) throws(GossipError) {
    missing = bytes
    isMissingAll = true
    let temporary = path + ".compact"
    let new = Glibc.open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o644)
    if new < 0 { throw Self.failure(temporary) }
    do throws(GossipError) {
      var rest = bytes
      try Self.write(&rest, to: new, temporary)
      guard fsync(new) == 0, rename(temporary, path) == 0 else { throw Self.failure(temporary) }
    } catch {
      close(new)
      unlink(temporary)
      throw error
    }
    if descriptor >= 0 { close(descriptor) }
    descriptor = new
    missing = []
    isMissingAll = false
  }

  /// Leaves the unwritten rest in `bytes`.
  private static func write(_ bytes: inout [UInt8], to descriptor: Int32, _ path: String) throws(GossipError) {
    var written = 0
    defer { bytes.removeFirst(written) }
    while written < bytes.count {
      let count = bytes.withUnsafeBytes { buffer in
        Glibc.write(descriptor, buffer.baseAddress.map { $0 + written }, buffer.count - written)
      }
      if count < 0 {
        if errno == EINTR { continue }
        throw failure(path)
      }
      written += count
    }
  }

  private static func failure(_ path: String) -> GossipError {
    .file(path: path, reason: String(cString: strerror(errno)))
  }
}
