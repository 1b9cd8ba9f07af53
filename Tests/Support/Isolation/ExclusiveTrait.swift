import Glibc
package import Testing

/// Gives a suite the process to itself, and runs its tests one after the other.
///
/// `swift test` starts all tests at once. Those that only compute then occupy every thread of Swift's concurrency for minutes, in
/// which a test with a real deadline could not take its next step. So exclusive suites wait for them, and then take turns.
package struct ExclusiveTrait: SuiteTrait, TestScoping {
  private static let turns = Turns()
  /// Whether an enclosing suite has the turn.
  @TaskLocal private static var hasTurn = false

  /// The trait is not recursive, so this is called once for the suite, and the wait does not count towards a test's time limit.
  package func provideScope(
    for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
  ) async throws {
    if Self.hasTurn { return try await function() }
    try await Self.turns.take {
      await Self.computingTests.value
      try await Self.$hasTurn.withValue(true) {
        try await ParallelizationTrait.serialized.provideScope(for: test, testCase: testCase, performing: function)
      }
    }
  }

  /// Ends when the process has become idle. Swift Testing has no public way to ask which tests are still running.
  private static let computingTests = Task.detached {
    // A busy thread that a test has left behind must not keep the others from running.
    let deadline = ContinuousClock.now + .seconds(30 * 60)
    while ContinuousClock.now < deadline {
      let before = processorTime()
      try? await Task.sleep(for: .milliseconds(250))
      if processorTime() - before < .milliseconds(5) { return }
    }
  }

  /// Of all threads of this process.
  private static func processorTime() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}

extension SuiteTrait where Self == ExclusiveTrait {
  /// For a suite that starts agents, servers or other programs, uses real sockets or real time, or depends on state of the whole
  /// process, such as the shared metrics, signals or the number of open files.
  package static var exclusive: Self { Self() }
}
