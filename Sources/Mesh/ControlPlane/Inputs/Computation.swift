import NIOPosix
import Synchronization

/// Computes a value from watched queries, and recomputes it when a result changes: off the event loops, one run at a
/// time. A change during a run triggers one more run.
final class Computation<Value: Sendable>: Dependent {
  private struct State {
    var isRunning = false
    /// Whether something changed since the run began.
    var isOutdated = false
    var isStopped = false
    var used: [ObjectIdentifier: any AnyQueryWatch] = [:]
  }

  private let watches: QueryWatches
  private let token: String
  /// Rate-limits runs; nil runs immediately.
  private let pace: UpdatePace?
  private let make: @Sendable (inout WatchedInputs) -> Value
  private let made: @Sendable (Value) -> Void
  private let state = Mutex(State())
  private let kept = KeptParts()

  /// - Parameters:
  ///   - made: receives each result, in order, on any thread.
  init(
    _ watches: QueryWatches, token: String, pace: UpdatePace? = nil,
    _ make: @escaping @Sendable (inout WatchedInputs) -> Value, made: @escaping @Sendable (Value) -> Void
  ) {
    self.watches = watches
    self.token = token
    self.pace = pace
    self.make = make
    self.made = made
  }

  /// Starts a run, bypassing the rate limit.
  func run() { begin(after: nil) }

  func inputChanged() { begin(after: pace) }

  private func begin(after pace: UpdatePace?) {
    let begins = state.withLock { state in
      if state.isStopped { return false }
      if state.isRunning { state.isOutdated = true }
      defer { state.isRunning = true }
      return !state.isRunning
    }
    if begins { schedule(pace) }
  }

  private func schedule(_ pace: UpdatePace?) {
    let work: @Sendable () -> Void = { NIOThreadPool.singleton.submit { _ in self.runOnce() } }
    if let pace { pace.run(work) } else { work() }
  }

  private func runOnce() {
    // Changes before this point are reflected in the results read below.
    let isStopped = state.withLock { state in
      state.isOutdated = false
      return state.isStopped
    }
    if isStopped { return watches.dropLater(kept.removeAll()) }
    var inputs = WatchedInputs(watches, token: token, for: self, keeping: kept)
    let value = make(&inputs)
    let used = inputs.used
    let (released, continues) = state.withLock { state in
      if state.isStopped { return (Array(used.values), false) }
      defer { state.used = used }
      return (state.used.filter { used[$0.key] == nil }.map(\.value), true)
    }
    watches.release(released, self)
    watches.dropLater(continues ? kept.finishRun() : kept.removeAll())
    guard continues else { return }
    made(value)
    let (isOutdated, hasStopped) = state.withLock { state in
      state.isRunning = state.isOutdated && !state.isStopped
      return (state.isRunning, state.isStopped)
    }
    if isOutdated { schedule(pace) }
    if hasStopped { watches.dropLater(kept.removeAll()) }
  }

  /// Stops the computation and releases its watches.
  func stop() {
    let (used, isRunning) = state.withLock { state in
      state.isStopped = true
      defer { state.used = [:] }
      return (Array(state.used.values), state.isRunning)
    }
    watches.release(used, self)
    // During a run, the run holds the locks of the parts, and removes the parts itself when it ends.
    if !isRunning { watches.dropLater(kept.removeAll()) }
  }
}
