import NIOPosix
import Synchronization

/// Makes a value from followed answers, and makes it anew when one of them has changed: off the event loops, one run at a time.
/// What changes during a run leads to one more.
final class Computation<Value: Sendable>: Dependent {
  private struct State {
    var isRunning = false
    /// Whether something changed since the run began.
    var isOutdated = false
    var isOver = false
    var used: [ObjectIdentifier: any AnyFollower] = [:]
  }

  private let followers: Followers
  private let token: String
  /// Spreads runs over time; nil runs at once.
  private let pace: UpdatePace?
  private let make: @Sendable (inout FollowedInputs) -> Value
  private let made: @Sendable (Value) -> Void
  private let state = Mutex(State())

  /// - Parameters:
  ///   - made: takes each result, in order, on any thread.
  init(
    _ followers: Followers, token: String, pace: UpdatePace? = nil,
    _ make: @escaping @Sendable (inout FollowedInputs) -> Value, made: @escaping @Sendable (Value) -> Void
  ) {
    self.followers = followers
    self.token = token
    self.pace = pace
    self.make = make
    self.made = made
  }

  /// Runs for the first time, or once more.
  func run() { begin(after: nil) }

  func inputChanged() { begin(after: pace) }

  private func begin(after pace: UpdatePace?) {
    let begins = state.withLock { state in
      if state.isOver { return false }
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
    // Changes before this point are in the answers that are read now.
    let isOver = state.withLock { state in
      state.isOutdated = false
      return state.isOver
    }
    if isOver { return }
    var inputs = FollowedInputs(followers, token: token, for: self)
    let value = make(&inputs)
    let used = inputs.used
    let (released, goesOn) = state.withLock { state in
      if state.isOver { return (Array(used.values), false) }
      defer { state.used = used }
      return (state.used.filter { used[$0.key] == nil }.map(\.value), true)
    }
    followers.release(released, self)
    guard goesOn else { return }
    made(value)
    let isOutdated = state.withLock { state in
      state.isRunning = state.isOutdated && !state.isOver
      return state.isRunning
    }
    if isOutdated { schedule(pace) }
  }

  /// Ends it; what it depended on is released.
  func stop() {
    let used = state.withLock { state in
      state.isOver = true
      defer { state.used = [:] }
      return Array(state.used.values)
    }
    followers.release(used, self)
  }
}
