import ProconsulRaft
import Synchronization

#if canImport(Glibc)
  import Glibc
#endif

/// Buffered bytes: in an unnamed temporary file, because the archive of a restore may exceed the memory, or in memory if there
/// are few. Written once, then read once, by one thread at a time.
package final class SpoolFile: SnapshotContent, Sendable {
  package struct Failure: Error, CustomStringConvertible {
    package let action: String
    package let code: Int32
    package var description: String { "cannot \(action) a temporary file: \(String(cString: strerror(code)))" }
  }

  private struct Memory {
    var bytes: [UInt8]
    var position = 0
  }

  /// -1 for bytes in memory.
  private let descriptor: Int32
  private let memory: Mutex<Memory>

  /// Creates a buffer in memory.
  package init(_ bytes: [UInt8]) {
    descriptor = -1
    memory = Mutex(Memory(bytes: bytes))
  }

  /// Creates an empty file.
  ///
  /// - Parameter folder: the directory of the file.
  package init(in folder: String) throws(Failure) {
    memory = Mutex(Memory(bytes: []))
    var path = Array("\(folder)/restore.XXXXXX".utf8CString)
    descriptor = mkstemp(&path)
    guard descriptor >= 0 else { throw Failure(action: "create", code: errno) }
    // Child processes do not inherit it, no other process can open it, and the system deletes it when the descriptor is closed.
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    unlink(path)
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  package func write(_ bytes: UnsafeRawBufferPointer) throws(Failure) {
    if descriptor < 0 { return memory.withLock { $0.bytes += bytes } }
    var rest = bytes
    while !rest.isEmpty {
      let count = Glibc.write(descriptor, rest.baseAddress, rest.count)
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw Failure(action: "write", code: errno) }
      rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(count))
    }
  }

  /// Returns to the start.
  package func rewind() throws(Failure) {
    memory.withLock { $0.position = 0 }
    if descriptor < 0 { return }
    guard lseek(descriptor, 0, SEEK_SET) == 0 else { throw Failure(action: "read", code: errno) }
  }

  /// Fills `buffer` from `offset`, even while more bytes are being appended.
  package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(Failure) {
    guard descriptor >= 0 else {
      return memory.withLock { buffer.copyBytes(from: $0.bytes.dropFirst(Int(offset)).prefix(buffer.count)) }
    }
    var done = 0
    while done < buffer.count {
      let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
      let count = pread(descriptor, rest.baseAddress, rest.count, off_t(offset) + off_t(done))
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw Failure(action: "read", code: count < 0 ? errno : EIO) }
      done += count
    }
  }

  /// Reads the next bytes. Returns 0 at the end.
  package func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    if descriptor < 0 {
      return memory.withLock { memory in
        let next = memory.bytes.dropFirst(memory.position).prefix(buffer.count)
        buffer.copyBytes(from: next)
        memory.position += next.count
        return next.count
      }
    }
    while true {
      let count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
      if count < 0, errno == EINTR { continue }
      guard count >= 0 else { throw Failure(action: "read", code: errno) }
      return count
    }
  }
}
