import NIOCore
import ProconsulRaft
import ProconsulSystem

/// The content of a snapshot during transfer: the connection adds bytes, and the thread that stores them reads them, blocking
/// while none are available.
final class ReceivedSnapshot: SnapshotContent {
  /// Limit of buffered bytes; beyond it the connection pauses.
  static let queuedBytesMax = 1 << 20

  private struct State {
    var pieces = CircularBuffer<ByteBuffer>()
    var queuedBytes = 0
    /// The number of snapshot bytes that the reader has not received yet.
    var missingBytes: Int64
    /// Whether further input is discarded.
    var isStopped = false

    var isFull: Bool { queuedBytes > ReceivedSnapshot.queuedBytesMax }

    /// - Returns: nil if the reader has to wait.
    mutating func take(into buffer: UnsafeMutableRawBufferPointer) -> Result<Int, StateMachineError>? {
      if missingBytes == 0 { return .success(0) }
      guard var piece = pieces.popFirst() else {
        return isStopped
          ? .failure(StateMachineError("the snapshot is cut off: \(missingBytes) bytes are missing")) : nil
      }
      let count = min(buffer.count, piece.readableBytes)
      piece.readWithUnsafeReadableBytes { source in
        buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: source[0..<count]))
        return count
      }
      if piece.readableBytes > 0 { pieces.prepend(piece) }
      queuedBytes -= count
      precondition(queuedBytes >= 0 && (queuedBytes == 0) == pieces.isEmpty, "queuedBytes counts the queued pieces")
      missingBytes -= Int64(count)
      return .success(count)
    }
  }

  private let state: Monitor<State>
  /// Makes the connection continue reading.
  private let resume: @Sendable () -> Void

  init(size: Int64, resume: @escaping @Sendable () -> Void) {
    state = Monitor(State(missingBytes: max(size, 0)))
    self.resume = resume
  }

  /// Adds received bytes. Returns whether the connection should pause.
  func add(_ bytes: ByteBuffer) -> Bool {
    state.withLockAndNotify { state in
      if !state.isStopped, bytes.readableBytes > 0 {
        state.pieces.append(bytes)
        state.queuedBytes += bytes.readableBytes
      }
      return state.isFull
    }
  }

  /// Ends the transfer: the connection is closed, or the receiver has stopped reading.
  func stop() {
    state.withLockAndNotify { state in
      state.isStopped = true
      state.pieces.removeAll()
      state.queuedBytes = 0
    }
    resume()
  }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    let (result, hasRoomAgain) = state.waitUntil { state in
      let wasFull = state.isFull
      return state.take(into: buffer).map { ($0, wasFull && !state.isFull) }
    }
    if hasRoomAgain { resume() }
    return try result.get()
  }
}
