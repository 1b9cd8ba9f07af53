import NIOCore
import Synchronization

/// Lets only a few of the writes with which agents sync their nodes into the Raft log at a time. When thousands of agents start
/// at once, all other writes would wait behind theirs.
final class SyncQueue: Sendable {
  private typealias Write = (loop: any EventLoop, begin: @Sendable () -> Void)

  private struct State {
    var running = 0
    var waiting = CircularBuffer<Write>()
  }

  private let runningMax: Int
  private let waitingMax: Int
  private let state = Mutex(State())

  /// - Parameter runningMax: enough to fill the batches of the log, and few enough to be applied in some milliseconds.
  init(runningMax: Int = 64, waitingMax: Int = 32_768) {
    self.runningMax = runningMax
    self.waitingMax = waitingMax
  }

  /// Begins a write now, or later on `loop`, in the order of arrival. It must call `finished`.
  ///
  /// - Returns: false, without keeping it, if too many are waiting.
  func add(on loop: any EventLoop, _ begin: @escaping @Sendable () -> Void) -> Bool {
    enum Place { case running, waiting, none }
    let place = state.withLock { state in
      if state.running < runningMax {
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
        return nil
      }
      // A buffer never gives up capacity by itself.
      if state.waiting.isEmpty { state.waiting = CircularBuffer() }
      return next
    }
    if let next { next.loop.execute(next.begin) }
  }
}
