import Basics
import ProconsulSystem
import Synchronization

/// Why a log file cannot be used.
package struct LogFileError: Error, Equatable, CustomStringConvertible {
  package var path: String
  package var reason: String
  package var description: String { "\(path): \(reason)" }
}

/// Writes lines to a file and rotates it by age and size.
package final class RotatingFile: Sendable {
  private struct State {
    var file: OpenFile
    var start: Int64
    var size = 0
    /// A full disk has cut the last line short.
    var endsWithinLine = false
  }

  private let names: LogFileNames
  private let rotation: LogRotation
  private let mode: UInt32
  private let state: Mutex<State>

  /// Opens the file, appending to an existing one.
  package init(path: String, rotation: LogRotation, mode: UInt32) throws(LogFileError) {
    names = LogFileNames(path)
    self.rotation = rotation
    self.mode = mode
    do throws(SystemError) {
      try FileSystem.ensureDirectory(names.directory, permissions: 0o755)
      state = Mutex(try Self.open(names.current, mode, at: WallClock.nanoseconds))
    } catch {
      throw LogFileError(path: error.path, reason: error.message)
    }
    removeObsolete()
  }

  /// - Parameter time: nanoseconds since 1970.
  func append(_ line: String, at time: Int64) throws(LogFileError) {
    var failure: SystemError?
    let hasRotated = state.withLock { state in
      let hasRotated = rotation.isOver(size: state.size, start: state.start, now: time) && rotate(&state)
      let bytes = Array((state.endsWithinLine ? "\n\(line)\n" : line + "\n").utf8)
      var written = 0
      do throws(SystemError) { try state.file.write(bytes, written: &written) } catch { failure = error }
      state.size += written
      if written > 0 { state.endsWithinLine = failure != nil }
      return hasRotated
    }
    if hasRotated { removeObsolete() }
    if let failure { throw LogFileError(path: names.current, reason: failure.message) }
  }

  /// Starts a new file. If that fails, the old one keeps growing.
  private func rotate(_ state: inout State) -> Bool {
    let now = WallClock.nanoseconds
    let finished = names.finished(now)
    do {
      try FileSystem.move(names.current, to: finished)
    } catch {
      // Another process may have moved it already.
      guard error.isMissing else { return false }
    }
    guard var new = try? Self.open(names.current, mode, at: now) else {
      try? FileSystem.move(finished, to: names.current)
      return false
    }
    new.endsWithinLine = state.endsWithinLine
    state = new
    return true
  }

  private static func open(_ path: String, _ mode: UInt32, at time: Int64) throws(SystemError) -> State {
    let file = try OpenFile(path, .append, permissions: mode)
    return State(file: file, start: time, size: Int((try? file.status().size) ?? 0))
  }

  private func removeObsolete() {
    guard rotation.keptFiles != 0, let found = try? FileSystem.names(in: names.directory) else { return }
    for name in rotation.obsolete(names.ours(found)) { try? FileSystem.removeFile("\(names.directory)/\(name)") }
  }
}
