import Basics
import Synchronization

#if canImport(Glibc)
  import Glibc
#endif

/// Why a log file cannot be used.
package struct LogFileError: Error, Equatable, CustomStringConvertible {
  package var path: String
  package var reason: String
  package var description: String { "\(path): \(reason)" }
}

/// Writes lines to a file and rotates it by age and size.
package final class RotatingFile: Sendable {
  private struct State {
    var descriptor: Int32
    var start: Int64
    var size = 0
    /// A full disk has cut the last line short.
    var endsWithinLine = false
  }

  private let names: LogFileNames
  private let rotation: LogRotation
  private let mode: mode_t
  private let state: Mutex<State>

  /// Opens the file, appending to an existing one.
  package init(path: String, rotation: LogRotation, mode: UInt32) throws(LogFileError) {
    names = LogFileNames(path)
    self.rotation = rotation
    self.mode = mode
    if mkdir(names.directory, 0o755) != 0, errno != EEXIST {
      throw LogFileError(path: names.directory, reason: String(cString: strerror(errno)))
    }
    guard let file = Self.open(names.current, mode) else {
      throw LogFileError(path: names.current, reason: String(cString: strerror(errno)))
    }
    state = Mutex(State(descriptor: file.descriptor, start: WallClock.nanoseconds, size: file.size))
    removeObsolete()
  }

  deinit {
    let descriptor = state.withLock { $0.descriptor }
    close(descriptor)
  }

  /// - Parameter time: nanoseconds since 1970.
  func append(_ line: String, at time: Int64) throws(LogFileError) {
    var failure: Int32?
    let hasRotated = state.withLock { state in
      let hasRotated = rotation.isOver(size: state.size, start: state.start, now: time) && rotate(&state)
      let bytes = Array((state.endsWithinLine ? "\n\(line)\n" : line + "\n").utf8)
      var written = 0
      while written < bytes.count {
        let count = bytes.withUnsafeBytes {
          Glibc.write(state.descriptor, $0.baseAddress.map { $0 + written }, bytes.count - written)
        }
        if count < 0, errno == EINTR { continue }
        if count <= 0 {
          failure = errno
          break
        }
        written += count
      }
      state.size += written
      if written > 0 { state.endsWithinLine = failure != nil }
      return hasRotated
    }
    if hasRotated { removeObsolete() }
    if let failure { throw LogFileError(path: names.current, reason: String(cString: strerror(failure))) }
  }

  /// Starts a new file. If that fails, the old one keeps growing.
  private func rotate(_ state: inout State) -> Bool {
    let now = WallClock.nanoseconds
    let finished = names.finished(now)
    // Another process may have moved it already.
    guard rename(names.current, finished) == 0 || errno == ENOENT else { return false }
    guard let file = Self.open(names.current, mode) else {
      rename(finished, names.current)
      return false
    }
    close(state.descriptor)
    state.descriptor = file.descriptor
    state.start = now
    state.size = file.size
    return true
  }

  private static func open(_ path: String, _ mode: mode_t) -> (descriptor: Int32, size: Int)? {
    let descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, mode)
    guard descriptor >= 0 else { return nil }
    var status = stat()
    return (descriptor, fstat(descriptor, &status) == 0 ? Int(status.st_size) : 0)
  }

  private func removeObsolete() {
    guard rotation.keptFiles != 0, let folder = opendir(names.directory) else { return }
    var found: [String] = []
    while let entry = readdir(folder) {
      found.append(
        withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) })
    }
    closedir(folder)
    for name in rotation.obsolete(names.ours(found)) { unlink("\(names.directory)/\(name)") }
  }
}
