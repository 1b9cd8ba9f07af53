import ProconsulRaft
import ProconsulSystem
import Synchronization
import SystemPackage

/// Buffered bytes: in an unnamed temporary file, because the archive of a restore may exceed the memory, or in memory if there
/// are few. Written once, then read once, by one thread at a time.
package final class SpoolFile: SnapshotContent, Sendable {
  package struct Failure: Error, CustomStringConvertible {
    package let action: String
    let cause: SystemError
    package var description: String { "cannot \(action) a temporary file: \(cause.message)" }
  }

  private struct Memory {
    var bytes: [UInt8]
    var position = 0
  }

  /// The temporary file; nil if the bytes are in memory.
  private let file: OpenFile?
  private let memory: Mutex<Memory>

  /// Creates a buffer in memory.
  package init(_ bytes: [UInt8]) {
    file = nil
    memory = Mutex(Memory(bytes: bytes))
  }

  /// Creates an empty file.
  ///
  /// - Parameter folder: the directory of the file.
  package init(in folder: String) throws(Failure) {
    memory = Mutex(Memory(bytes: []))
    do { file = try OpenFile(unnamedAt: "\(folder)/restore.") } catch { throw Failure(action: "create", cause: error) }
  }

  package func write(_ bytes: UnsafeRawBufferPointer) throws(Failure) {
    guard let file else { return memory.withLock { $0.bytes += bytes } }
    do { try file.write(bytes) } catch { throw Failure(action: "write", cause: error) }
  }

  /// Returns to the start.
  package func rewind() throws(Failure) {
    memory.withLock { $0.position = 0 }
    do { try file?.rewind() } catch { throw Failure(action: "read", cause: error) }
  }

  /// Fills `buffer` from `offset`, even while more bytes are being appended.
  package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(Failure) {
    guard let file else {
      return memory.withLock { buffer.copyBytes(from: $0.bytes.dropFirst(Int(offset)).prefix(buffer.count)) }
    }
    do throws(SystemError) {
      guard try file.read(into: buffer, at: UInt64(offset)) == buffer.count else {
        throw SystemError("read", code: .ioError)
      }
    } catch {
      throw Failure(action: "read", cause: error)
    }
  }

  /// Reads the next bytes. Returns 0 at the end.
  package func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    guard let file else {
      return memory.withLock { memory in
        let next = memory.bytes.dropFirst(memory.position).prefix(buffer.count)
        buffer.copyBytes(from: next)
        memory.position += next.count
        return next.count
      }
    }
    do { return try file.read(into: buffer) } catch { throw Failure(action: "read", cause: error) }
  }
}
