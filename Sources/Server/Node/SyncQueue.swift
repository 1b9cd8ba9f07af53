import ProconsulSystem
import NIOCore
import Synchronization

/// Limits how many anti-entropy writes of agents enter the Raft log at a time. Otherwise, when thousands of agents
/// start together, all other writes would wait behind theirs.
final class SyncQueue: Sendable {
  private typealias Write = (loop: any EventLoop, begin: @Sendable () -> Void)

  private struct State {
    var running = 0
    var waiting = CircularBuffer<Write>()
  }

  private let runningMax: Int
  private let waitingMax: Int
  private let state = Mutex(State())

  /// - Parameter runningMax: enough writes to fill the log's batches, but few enough to be applied in a few
  ///   milliseconds.
  init(runningMax: Int = 64, waitingMax: Int = 32_768) {
    self.runningMax = runningMax
    self.waitingMax = waitingMax
  }

  /// Starts a write now, or later on `loop`, in order of arrival. The write must call `finished`.
  ///
  /// - Returns: false, without queueing the write, if too many writes are waiting.
  func add(on loop: any EventLoop, _ begin: @escaping @Sendable () -> Void) -> Bool {
    enum Place { case running, waiting, none }
    let place = state.withLock { state in
      if state.running < runningMax {
        checkInvariant(state.waiting.isEmpty, "writes wait only while all places are taken")
        state.running += 1
        return Place.running
      }
      guard state.waiting.count < waitingMax else { return .none }
      state.waiting.append((loop, begin))
      return .waiting
    }
    if place == .running { begin() }
    return place != .none
  }

  func finished() {
    let next = state.withLock { state -> Write? in
      guard let next = state.waiting.popFirst() else {
        state.running -= 1
        checkInvariant(state.running >= 0, "each write finishes only once")
        return nil
      }
      // A `CircularBuffer` never releases its capacity by itself.
      if state.waiting.isEmpty { state.waiting = CircularBuffer() }
      return next
    }
    if let next { next.loop.execute(next.begin) }
  }
}
