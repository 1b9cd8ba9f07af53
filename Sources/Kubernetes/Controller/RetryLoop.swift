import Basics
import Logging

/// Work that is repeated until its task is cancelled. A failure is logged when it is new, and retried with back-off.
struct RetryLoop {
  private static let backoff = Backoff(from: .milliseconds(250), upTo: .seconds(5))

  /// Completes "cannot …".
  private let purpose: String
  private let logger: Logger

  init(_ purpose: String, _ logger: Logger) {
    self.purpose = purpose
    self.logger = logger
  }

  /// Repeats the work only until it succeeds.
  ///
  /// - Returns: nil if the task is cancelled first.
  @discardableResult
  func untilSuccess<Value>(_ work: () async throws -> Value) async -> Value? {
    var value: Value?
    await run(pause: .zero, while: { value == nil }, { value = try await work() })
    return value
  }

  /// - Parameters:
  ///   - pause: is evaluated after each success.
  ///   - wake: ends a pause early.
  func run(
    pause: @autoclosure () -> Duration, wake: WakeSignal = WakeSignal(), while continues: () -> Bool = { true },
    _ work: () async throws -> Void
  ) async {
    var failures = 0
    var reported: String?
    while !Task.isCancelled, continues() {
      do {
        try await work()
        if reported != nil { logger.info("now able to \(purpose)") }
        failures = 0
        reported = nil
        await wake.wait(atMost: pause())
      } catch {
        if Task.isCancelled { return }
        if reported != "\(error)" { logger.warning("cannot \(purpose)", metadata: ["error": "\(error)"]) }
        reported = "\(error)"
        failures += 1
        await wake.wait(atMost: Self.backoff.delay(after: failures))
      }
    }
  }
}
