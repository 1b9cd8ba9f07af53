import NIOConcurrencyHelpers
import NIOCore
import ProconsulRaft

/// The content of a snapshot during transfer: the connection adds bytes, and the thread that stores them reads them, blocking
/// while none are available.
final class ReceivedSnapshot: SnapshotContent, @unchecked Sendable {
  // Sendable: mutable state is used with the lock held.

  /// Limit of buffered bytes; beyond it the connection pauses.
  static let queuedBytesMax = 1 << 20

  private let isReadable: ConditionLock<Bool>
  private var pieces: [ByteBuffer] = []
  private var first = 0
  private var queued = 0
  private var missing: Int64
  /// Set when the reader has stopped: further input is discarded.
  private var isDrained = false
  /// Makes the connection continue reading.
  private let resume: @Sendable () -> Void

  init(size: Int64, resume: @escaping @Sendable () -> Void) {
    missing = max(size, 0)
    self.resume = resume
    isReadable = ConditionLock(value: size <= 0)
  }

  /// Adds received bytes. Returns whether the connection should pause.
  func add(_ bytes: ByteBuffer) -> Bool {
    isReadable.lock()
    if !isDrained {
      pieces.append(bytes)
      queued += bytes.readableBytes
    }
    let isFull = queued > Self.queuedBytesMax
    isReadable.unlock(withValue: true)
    return isFull
  }

  /// Ends the transfer: the connection is closed, or the receiver has stopped reading.
  func stop() {
    isReadable.lock()
    isDrained = true
    pieces = []
    queued = 0
    isReadable.unlock(withValue: true)
    resume()
  }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    isReadable.lock(whenValue: true)
    if missing == 0 || first == pieces.count {
      let isCutOff = missing > 0
      isReadable.unlock(withValue: true)
      if isCutOff { throw StateMachineError("the snapshot is cut off: \(missing) bytes are missing") }
      return 0
    }
    let count = min(buffer.count, pieces[first].readableBytes)
    pieces[first].readWithUnsafeReadableBytes { source in
      buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: source[0..<count]))
      return count
    }
    if pieces[first].readableBytes == 0 { first += 1 }
    if first == pieces.count {
      pieces = []
      first = 0
    }
    let wasFull = queued > Self.queuedBytesMax
    queued -= count
    missing -= Int64(count)
    let isFull = queued > Self.queuedBytesMax
    let canReadOn = !pieces.isEmpty || missing == 0 || isDrained
    isReadable.unlock(withValue: canReadOn)
    if wasFull, !isFull { resume() }
    return count
  }
}
