import NIOCore
import ProconsulKernel
import ProconsulServer
import ProconsulSnapshotArchive
import Synchronization

/// An archive from another server, which fails if it ends early.
///
/// The protocol ends an archive by closing the connection, as a server does when it dies, too. Only the compressed stream
/// itself shows whether it is whole.
final class CheckedArchiveStream: SnapshotArchiveStream {
  private let source: any SnapshotArchiveStream
  private let decompressor = Mutex<GzipDecompressor?>(nil)

  init(_ source: any SnapshotArchiveStream) { self.source = source }

  func next(on loop: any EventLoop, _ completion: @escaping @Sendable (Result<[UInt8]?, ServerError>) -> Void) {
    source.next(on: loop) { [self] result in
      ArchiveWork.run { [self] in
        let checked = result.flatMap { piece in damage(after: piece).map { .failure(.interrupted($0)) } ?? result }
        loop.execute { completion(checked) }
      }
    }
  }

  /// - Parameter piece: nil at the end.
  private func damage(after piece: [UInt8]?) -> String? {
    decompressor.withLock { decompressor in
      guard let piece else {
        return decompressor?.isFinished == true ? nil : "the server ended the snapshot before it was complete"
      }
      do {
        if decompressor == nil { decompressor = try GzipDecompressor() }
        try piece.withUnsafeBytes { try decompressor?.decompress($0) { _ in } }
        return nil
      } catch {
        return "the server sent a damaged snapshot: \(error)"
      }
    }
  }
}
