import ProconsulSystem
import Synchronization

/// Verifies an unencrypted archive on disk in short steps, between which the caller can rest. All calls block.
package final class ArchiveVerification: Sendable {
  /// Small, because a piece can expand a thousandfold.
  private static let pieceSize = 16 << 10

  private let state: Mutex<(file: OpenFile, reader: SnapshotArchiveReader)>

  package init(_ path: String) throws {
    let file = try OpenFile(path, .read)
    file.dropCachedPages()
    state = Mutex((file, try SnapshotArchiveReader { _ in }))
  }

  /// Reads on until this thread has used `cpuTime`, or the archive ends.
  ///
  /// - Throws: `SnapshotArchiveError` if the archive is damaged, and `SystemError` if it cannot be read.
  package func advance(for cpuTime: Duration) throws -> (bytes: Int, isFinished: Bool) {
    let end = SystemThread.cpuTime + cpuTime
    return try state.withLock { state in
      let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.pieceSize, alignment: 16)
      defer { buffer.deallocate() }
      var bytes = 0
      repeat {
        let count = try state.file.read(into: buffer)
        if count == 0 {
          _ = try state.reader.finish()
          return (bytes, true)
        }
        try state.reader.consume(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
        bytes += count
      } while SystemThread.cpuTime < end
      return (bytes, false)
    }
  }
}
