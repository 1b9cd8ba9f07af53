import NIOCore
import Synchronization

/// Limits the number of concurrent requests, first come, first served.
package final class RequestSlots: Sendable {
  private struct State {
    var free: Int
    var waiting = CircularBuffer<AsyncStream<Slot>.Continuation>()
  }

  /// The slot is freed when this object is released.
  package final class Slot: Sendable {
    private let owner: RequestSlots
    /// False if its task was cancelled before it got the slot.
    fileprivate let isTaken = Atomic(true)

    fileprivate init(_ owner: RequestSlots) { self.owner = owner }

    deinit { if isTaken.load(ordering: .relaxed) { owner.passOn() } }
  }

  private let state: Mutex<State>

  package init(_ count: Int) { state = Mutex(State(free: count)) }

  package func take() async throws -> Slot {
    let (turn, waiter) = AsyncStream.makeStream(of: Slot.self)
    let isFree = state.withLock { state in
      defer { if state.free > 0 { state.free -= 1 } else { state.waiting.append(waiter) } }
      return state.free > 0
    }
    if isFree { return Slot(self) }
    for await slot in turn { return slot }
    throw CancellationError()
  }

  private func passOn() {
    while let waiter = nextWaiter() {
      let slot = Slot(self)
      if case .enqueued = waiter.yield(slot) { return }
      slot.isTaken.store(false, ordering: .relaxed)
    }
  }

  private func nextWaiter() -> AsyncStream<Slot>.Continuation? {
    state.withLock { state in
      if state.waiting.isEmpty { state.free += 1 }
      return state.waiting.popFirst()
    }
  }
}
