import Synchronization

/// Delivers the latest value to one listener, in order. Consecutive changes are coalesced, and the same value is never
/// delivered twice in a row.
final class OrderedDelivery<Value: Sendable & Equatable>: Sendable {
  private struct State {
    var changed: (@Sendable (Value) -> Void)?
    var latest: Value?
    var latestVersion: UInt64 = 0
    var delivered: Value?
    var isDelivering = false
  }

  private let state: Mutex<State>

  init(_ changed: @escaping @Sendable (Value) -> Void) { state = Mutex(State(changed: changed)) }

  /// Delivers a value unless a later one was offered.
  func offer(_ value: Value, version: UInt64) {
    let begins = state.withLock { state in
      guard version >= state.latestVersion, state.changed != nil else { return false }
      state.latest = value
      state.latestVersion = version
      defer { state.isDelivering = true }
      return !state.isDelivering
    }
    guard begins else { return }
    while let (changed, value) = next() { changed(value) }
  }

  private func next() -> (@Sendable (Value) -> Void, Value)? {
    state.withLock { state in
      guard let changed = state.changed, let latest = state.latest, latest != state.delivered else {
        state.isDelivering = false
        return nil
      }
      state.delivered = latest
      return (changed, latest)
    }
  }

  var isCancelled: Bool { state.withLock { $0.changed == nil } }

  func cancel() { state.withLock { $0.changed = nil } }
}
