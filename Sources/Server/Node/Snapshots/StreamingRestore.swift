import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjects
import ProconsulSystem
import Synchronization

/// Decodes the state of an archive while it is still being unpacked and then stored by Raft. On two cores a restore takes as
/// long as the slowest of the three steps, not their sum. An invalid state is discarded.
final class StreamingRestore: PreparedState, Sendable {
  fileprivate struct Decoding: ~Copyable {
    /// Nil once there is a result.
    var decoder: SnapshotDecoder? = SnapshotDecoder(Subjects.snapshotFormat)
    var result: Result<RestoredState, any Error>?
    /// Number of decoded bytes.
    var offset: Int64 = 0
  }

  /// Decodes the pieces in order.
  private let worker = WorkerThread(name: "restore-ahead")
  private let file: SpoolFile
  private let progress = Mutex(Decoding())

  /// - Parameter file: an empty file. Report every write with `grew`.
  init(_ file: SpoolFile) { self.file = file }

  /// Decodes bytes that were appended to the file.
  func grew(by count: Int) { advance { [file] in try $0.decode(count, from: file) } }

  /// Reports that the file is complete.
  func end() { advance { try $0.finish() } }

  /// The decoded state. Blocks until it is complete; must not be called before `end`.
  func state() throws -> RestoredState {
    worker.runAndWait()
    let result = progress.withLock { $0.result }
    guard let result else { throw SnapshotError.truncated(offset: 0) }
    return try result.get()
  }

  private func advance(_ step: @escaping @Sendable (inout Decoding) throws -> Void) {
    worker.run { [self] in
      progress.withLock { progress in
        guard progress.result == nil else { return }
        do { try step(&progress) } catch { progress.result = .failure(error) }
      }
    }
  }
}

extension StreamingRestore.Decoding {
  fileprivate mutating func decode(_ count: Int, from file: SpoolFile) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: 16)
    defer { buffer.deallocate() }
    try file.read(into: buffer, at: offset)
    offset += Int64(count)
    try decoder?.consume(UnsafeRawBufferPointer(buffer))
  }

  fileprivate mutating func finish() throws {
    guard let decoder = decoder.take() else { return }
    let state = try decoder.finish()
    if let field = state.unknownField { throw SnapshotError.unknownField(field) }
    result = .success(state)
  }
}
