import Synchronization

/// The answer to a read, kept current in the background for as long as this object lives. While the agent does not answer, the
/// last value stays.
public final class LiveValue<Value: Sendable & Equatable>: Sendable {
  private struct State {
    var value: Value

    var task: Task<Void, any Error>?
  }

  private let state: Mutex<State>
  private let observers = Observers<Value>()

  /// Reads the first value; an error then is thrown. All later ones are retried.
  public init(_ updates: Updates<Value>) async throws {
    state = Mutex(State(value: try await updates.read(updates.options).value))
    var updates = updates
    updates.retriesEverything = true
    let task = Task { [weak self, updates] in
      for try await value in updates { self?.set(value) }
    }
    state.withLock { $0.task = task }
  }

  deinit { state.withLock { $0.task }?.cancel() }

  public var value: Value { state.withLock { $0.value } }

  /// The current value and each later one; a slow reader gets the newest.
  public var values: AsyncStream<Value> { state.withLock { observers.add(beginningWith: $0.value) } }

  private func set(_ value: Value) {
    state.withLock { state in
      if state.value != value { observers.send(value) }
      state.value = value
    }
  }
}
