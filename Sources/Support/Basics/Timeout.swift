package struct TimeoutExpired: Error, CustomStringConvertible {
  let limit: Duration

  package var description: String { "no answer within \(limit)" }
}

/// Runs `work`, and cancels it after `limit`.
///
/// - Parameter failure: what is thrown then, instead of `TimeoutExpired`.
package func withTimeout<Value: Sendable>(
  _ limit: Duration, throwing failure: (any Error)? = nil, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await withThrowingTaskGroup(of: Value?.self) { tasks in
    defer { tasks.cancelAll() }
    tasks.addTask { try await work() }
    tasks.addTask {
      try await Task.sleep(for: limit)
      return nil
    }
    guard let value = try await tasks.next() ?? nil else { throw failure ?? TimeoutExpired(limit: limit) }
    return value
  }
}
