import NIOCore
import ProconsulSystem

/// Runs long work in turns, so that the loop's other connections wait for one turn at most. Must be used on `loop`.
package final class TurnQueue {
  /// An event loop runs all ready tasks, including newly added ones, before it polls its sockets. So only one turn is scheduled at
  /// a time, after a short delay.
  private static let pause = TimeAmount.microseconds(20)

  private let loop: any EventLoop
  private let jobsPerTurn: Int
  private var waiting = CircularBuffer<() -> Void>()
  private var isScheduled = false
  /// The jobs that have run since the last turn began.
  private var jobs = 0

  package init(loop: any EventLoop, jobsPerTurn: Int = 1) {
    checkInvariant(jobsPerTurn > 0, "each turn makes progress")
    self.loop = loop
    self.jobsPerTurn = jobsPerTurn
  }

  /// Enqueues a job. A job that has work left enqueues its own continuation.
  package func add(_ job: @escaping () -> Void) {
    waiting.append(job)
    schedule()
  }

  /// Whether a job may run immediately instead of being enqueued. If so, it counts towards the current turn.
  package func admitsNow() -> Bool {
    guard waiting.isEmpty, jobs < jobsPerTurn else { return false }
    jobs += 1
    return true
  }

  /// Runs a job immediately if the current turn has room for it, and enqueues it otherwise.
  package func run(_ job: @escaping () -> Void) {
    if admitsNow() { job() } else { add(job) }
  }

  private func schedule() {
    guard !isScheduled, !waiting.isEmpty else { return }
    isScheduled = true
    loop.assumeIsolated().scheduleTask(in: Self.pause) { [self] in
      jobs = 0
      // Jobs that these jobs enqueue wait for the next turn.
      for _ in 0..<min(waiting.count, jobsPerTurn) {
        jobs += 1
        waiting.removeFirst()()
      }
      checkInvariant(jobs <= jobsPerTurn, "a turn stays within its limit")
      isScheduled = false
      schedule()
    }
  }
}

/// One `TurnQueue` for each event loop. Any thread may hold this object.
package final class LoopTurns: Sendable {
  private let jobsPerTurn: Int
  private let queues = Striped<[ObjectIdentifier: NIOLoopBound<TurnQueue>]>([:])

  package init(jobsPerTurn: Int) { self.jobsPerTurn = jobsPerTurn }

  /// The queues for blocking queries that start or wake up. One change may wake thousands, which then all query again.
  package static func forWatches() -> LoopTurns { LoopTurns(jobsPerTurn: 64) }

  /// The queue of an event loop. Must be called on that loop.
  package func queue(of loop: any EventLoop) -> TurnQueue {
    queues.withOwn { queues in
      if let known = queues[ObjectIdentifier(loop)] { return known }
      let new = NIOLoopBound(TurnQueue(loop: loop, jobsPerTurn: jobsPerTurn), eventLoop: loop)
      queues[ObjectIdentifier(loop)] = new
      return new
    }.value
  }
}
