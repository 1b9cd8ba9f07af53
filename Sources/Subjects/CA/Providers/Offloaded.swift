import NIOPosix

/// Runs work on the shared thread pool that would otherwise hold up other tasks, such as reading files or RSA
/// arithmetic.
package func offloaded<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    NIOThreadPool.singleton.submit { _ in continuation.resume(with: Result(catching: work)) }
  }
}
