import Synchronization

/// The answer to a read, kept current in the background for as long as this object lives. While the agent does not answer, the
/// last value stays.
public final class LiveValue<Value: Sendable & Equatable>: Sendable {
  private struct State {
    var value: Value
    var observers: [Int: AsyncStream<Value>.Continuation] = [:]
    var lastObserver = 0
    var task: Task<Void, any Error>?
  }

  private let state: Mutex<State>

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

  deinit {
    let last = state.withLock { $0 }
    last.task?.cancel()
    for observer in last.observers.values { observer.finish() }
  }

  public var value: Value { state.withLock { $0.value } }

  /// The current value and each later one; a slow reader gets the newest.
  public var values: AsyncStream<Value> {
    let (stream, observer) = AsyncStream.makeStream(of: Value.self, bufferingPolicy: .bufferingNewest(1))
    let number = state.withLock { state in
      state.lastObserver += 1
      state.observers[state.lastObserver] = observer
      observer.yield(state.value)
      return state.lastObserver
    }
    observer.onTermination = { [weak self] _ in _ = self?.state.withLock { $0.observers.removeValue(forKey: number) } }
    return stream
  }

  private func set(_ value: Value) {
    let observers = state.withLock { state in
      defer { state.value = value }
      return state.value == value ? [] : Array(state.observers.values)
    }
    for observer in observers { observer.yield(value) }
  }
}
