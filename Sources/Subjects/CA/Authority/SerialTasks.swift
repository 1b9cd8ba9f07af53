import Synchronization

/// Runs asynchronous work one piece at a time, in order.
package final class SerialTasks: Sendable {
  private let last = Mutex<Task<Void, Never>?>(nil)

  package init() {}

  package func add(_ work: @escaping @Sendable () async -> Void) {
    last.withLock { last in
      last = Task { [earlier = last] in
        await earlier?.value
        await work()
      }
    }
  }

  package func run(_ work: @escaping @Sendable () async throws -> Void) async throws {
    try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
      add {
        do {
          try await work()
          continuation.resume()
        } catch {
          continuation.resume(throwing: error)
        }
      }
    }
  }
}
