import Logging
import Model
import Synchronization

/// Repeats what takes over changes of the primary datacenter, while this server leads a secondary one.
package final class ReplicationRounds: Sendable {
  /// Waits for a change after an index of the primary, applies it here, and returns the index of what was taken over.
  package typealias Round = @Sendable (_ index: UInt64, _ token: Secret) async throws(ServerError) -> UInt64

  /// Fewer failures in a row are usual while the primary elects a leader.
  private static let lastingFailures = 3

  private let secondary: SecondaryDatacenter
  /// What is replicated, in the names of metrics.
  private let subject: String
  private let scope: Scope
  /// Logged with the error of a failed round.
  private let failure: String
  private let logger: Logger
  private let task = Mutex<Task<Void, Never>?>(nil)

  package init(_ secondary: SecondaryDatacenter, of subject: String, in scope: Scope, failure: String, logger: Logger) {
    self.secondary = secondary
    self.subject = subject
    self.scope = scope
    self.failure = failure
    self.logger = logger
  }

  /// Starts or restarts the rounds: the state may have been replaced.
  package func start(_ round: @escaping Round) {
    stop()
    task.withLock { $0 = Task { await self.run(round) } }
  }

  package func stop() {
    task.withLock {
      $0?.cancel()
      $0 = nil
    }
  }

  private func run(_ round: Round) async {
    var index: UInt64 = 0
    var failures = 0
    var token = secondary.replicationToken
    defer { secondary.report(nil, of: self) }
    while !Task.isCancelled {
      // Another token may see other things, so the next request does not block.
      if token != secondary.replicationToken {
        token = secondary.replicationToken
        index = 0
      }
      do throws(ServerError) {
        let new = try await round(index, token)
        // A lower index means that the primary was restored or replaced.
        index = new < index ? 0 : new
        failures = 0
        secondary.report(nil, of: self)
        // The indexes of namespaces differ, and would make the metric jump.
        if scope.isDefault { ReplicationMetrics.record(subject, index: new) }
      } catch {
        if Task.isCancelled { return }
        index = 0
        failures += 1
        if failures >= Self.lastingFailures { secondary.report("\(failure): \(error)", of: self) }
        if scope.isDefault { ReplicationMetrics.record(subject, index: nil) }
        var metadata: Logger.Metadata = ["primary": "\(secondary.primary.name)", "error": "\(error)"]
        if !scope.isDefault { metadata["namespace"] = "\(scope)" }
        logger.warning("\(failure)", metadata: metadata)
      }
      let pause = Duration.nanoseconds(secondary.primary.pace.pause(afterFailures: failures).nanoseconds)
      // Jitter spreads the retries of servers that failed at the same time.
      try? await Task.sleep(for: failures == 0 ? pause : pause * Double.random(in: 0.5...1))
    }
  }
}
