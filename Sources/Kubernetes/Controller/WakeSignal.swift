import Synchronization

/// Tells one task that there is work. Signals that arrive while it works count as one.
final class WakeSignal: Sendable {
  private struct State {
    var isRaised = false
    var sleeper: Task<Void, any Error>?
  }

  private let state = Mutex(State())

  @Sendable func raise() {
    let sleeper = state.withLock { state in
      state.isRaised = true
      return state.sleeper
    }
    sleeper?.cancel()
  }

  func wait(atMost limit: Duration) async {
    let sleeper = Task { try await Task.sleep(for: limit) }
    let isRaised = state.withLock { state in
      state.sleeper = sleeper
      return state.isRaised
    }
    if isRaised { sleeper.cancel() }
    await withTaskCancellationHandler {
      _ = await sleeper.result
    } onCancel: {
      sleeper.cancel()
    }
    state.withLock { $0 = State() }
  }
}

/// A value that one task produces, and other tasks read.
final class LatestValue<Value: Sendable & Equatable>: Sendable {
  private let stored = Mutex<Value?>(nil)
  private let changed: @Sendable () -> Void

  init(changed: @escaping @Sendable () -> Void) { self.changed = changed }

  /// The latest value; nil until it is first set.
  var value: Value? {
    get { stored.withLock { $0 } }
    set { if stored.withLock({ exchange(&$0, with: newValue) }) != newValue { changed() } }
  }
}
