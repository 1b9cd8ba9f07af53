/// Runs blocking jobs one at a time, in the order in which they are due. Its thread exists only while it has work, and for a
/// few seconds after that.
package final class WorkerThread: Sendable {
  package typealias Job = @Sendable () -> Void

  private struct State {
    var ready: [Job] = []
    /// The delayed jobs, earliest first. The times are monotonic nanoseconds.
    var delayed: [(due: UInt64, job: Job)] = []
    var hasThread = false

    mutating func takeDue(now: UInt64) -> [Job] {
      checkInvariant(
        zip(delayed, delayed.dropFirst()).allSatisfy { $0.0.due <= $0.1.due }, "delayed jobs are sorted by time")
      let dueCount = delayed.prefix { $0.due <= now }.count
      defer { delayed.removeFirst(dueCount) }
      return exchange(&ready, with: []) + delayed[..<dueCount].map(\.job)
    }
  }

  /// In nanoseconds.
  private static let idleTimeout: UInt64 = 5_000_000_000

  private let name: String
  private let state = Monitor(State())

  /// - Parameter name: at most 15 bytes, as shown by `ps` and `top`.
  package init(name: String) { self.name = name }

  package func run(_ job: @escaping Job) { add { $0.ready.append(job) } }

  package func run(after delay: Duration, _ job: @escaping Job) {
    let (seconds, attoseconds) = max(delay, .zero).components
    let due = Self.now + UInt64(seconds) * 1_000_000_000 + UInt64(attoseconds / 1_000_000_000)
    add { $0.delayed.insert((due, job), at: $0.delayed.prefix { $0.due <= due }.count) }
  }

  /// Blocks until `job` has run, after the jobs that are already due. Must not be called from a job of this worker.
  package func runAndWait(_ job: @escaping Job = {}) {
    let isDone = Monitor(false)
    run {
      job()
      isDone.withLockAndNotify { $0 = true }
    }
    isDone.waitUntil { $0 ? () : nil }
  }

  private static var now: UInt64 {
    let (seconds, nanoseconds) = Platform.monotonicTime()
    return UInt64(seconds) * 1_000_000_000 + UInt64(nanoseconds)
  }

  private func add(_ change: (inout State) -> Void) {
    let needsThread = state.withLockAndNotify { state in
      change(&state)
      return !exchange(&state.hasThread, with: true)
    }
    guard needsThread else { return }
    if let thread = SystemThread.start(name: name, runJobs) { return thread.detach() }
    // No thread could be started, so the caller runs the due jobs. The next call tries to start one again.
    while let jobs = state.withLock(Self.takeDueOrStop) {
      for job in jobs { job() }
    }
  }

  private static func takeDueOrStop(_ state: inout State) -> [Job]? {
    checkInvariant(state.hasThread, "a caller that runs jobs has claimed the thread's role")
    let jobs = state.takeDue(now: Self.now)
    state.hasThread = !jobs.isEmpty
    return jobs.isEmpty ? nil : jobs
  }

  @Sendable private func runJobs() {
    while var jobs = nextJobs() {
      // Reverse the list, so that each job can be removed and released as soon as it has run.
      jobs.reverse()
      while let job = jobs.popLast() { job() }
    }
  }

  /// Waits for jobs to become due; nil once the thread has been idle for long enough to end.
  private func nextJobs() -> [Job]? {
    let idleDeadline = Self.now + Self.idleTimeout
    while true {
      let nextDue = state.withLock { $0.delayed.first?.due }
      _ = state.wait(until: nextDue ?? idleDeadline) { $0.ready.isEmpty && $0.delayed.first?.due == nextDue ? nil : () }
      let now = Self.now
      let (jobs, ends) = state.withLock { state in
        let jobs = state.takeDue(now: now)
        let ends = jobs.isEmpty && state.delayed.isEmpty && now >= idleDeadline
        state.hasThread = !ends
        return (jobs, ends)
      }
      if ends { return nil }
      if !jobs.isEmpty { return jobs }
    }
  }
}
