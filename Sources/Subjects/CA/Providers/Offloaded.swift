import NIOPosix

/// Runs work that would hold up other tasks on the shared thread pool: reading files, or the arithmetic of RSA keys.
package func offloaded<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    NIOThreadPool.singleton.submit { _ in continuation.resume(with: Result(catching: work)) }
  }
}
