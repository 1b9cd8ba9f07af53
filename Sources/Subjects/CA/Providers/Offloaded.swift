import Dispatch

/// Runs work that would hold up other tasks on a thread of its own: reading files, or the arithmetic of RSA keys.
package func offloaded<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    DispatchQueue.global().async { continuation.resume(with: Result(catching: work)) }
  }
}
