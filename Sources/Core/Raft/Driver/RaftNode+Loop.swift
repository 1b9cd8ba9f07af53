import ProconsulSystem
import ProconsulTelemetry
import Synchronization

// The consensus thread: passes inputs to the replica and executes its effects.

extension RaftNode {
  func runLoop(_ replica: Replica) {
    var loop = ConsensusLoop()
    var meter = ReplicaMeter()
    meter.turnEnded(replica, since: MetricClock.now)
    // Execute what recovery left to do before waiting for input.
    drain(replica, &loop)
    while true {
      // Do not wait while there is something to write.
      let mayWait = !replica.hasLogWork
      let deadline = mayWait ? replica.nextDeadline : MonotonicInstant(nanoseconds: 0)
      // Not waking in time is a stall, too.
      if mayWait { busy.begin(at: (deadline ?? .never).nanoseconds) }
      let received = inbox.wait(until: deadline?.nanoseconds) { inbox -> Inbox? in
        inbox.isWaiting = false
        if !inbox.isEmpty || inbox.isClosed {
          let taken = inbox
          inbox.proposals = []
          inbox.inputs = []
          return taken
        }
        if !mayWait { return Inbox() }
        inbox.isWaiting = true
        return nil
      }
      let now = SystemClock.now()
      let start = MetricClock.now
      busy.begin(at: now.nanoseconds)
      if let received {
        for input in received.inputs { replica.handle(completed(input), now: now) }
        if !received.proposals.isEmpty { replica.handle(proposals: received.proposals[...], now: now) }
        if received.isClosed { return end(replica, &loop) }
      }
      if let due = replica.nextDeadline, due <= now { replica.tick(now: now) }
      drain(replica, &loop)
      meter.turnEnded(replica, since: start)
    }
  }

  private struct ConsensusLoop {
    var hasWriter = false
    /// Number of further writes for the writer thread, because many clients were waiting recently.
    var overlap = 0
    var hasReportedFailure = false
  }

  /// How many writes use the writer thread after many clients overlapped.
  private static let overlapExpected = 64
  /// Maximum number of entries that this thread writes and applies itself: that takes less time than two thread switches.
  private static let inPlaceEntriesMax = 4

  /// Executes the replica's effects. Messages are sent before the local disk is written, and committed entries are applied
  /// while the disk writes the next ones.
  private func drain(_ replica: Replica, _ loop: inout ConsensusLoop) {
    deliver(replica.takeOutputs(), replica)
    for job in replica.takeJobs() { SystemThread.detached(name: "raft-snapshot", job) }
    writer.isLeading.store(replica.role == .leader, ordering: .relaxed)
    let isAlone = replica.core.membership.latest.servers.count <= 1
    if replica.hasLogWork, mayUseWriter(&loop, isAlone: isAlone) {
      while let batch = replica.takeLogBatch() { submit(batch, &loop) }
    }
    apply(replica, isAlone: isAlone)
    if let batch = replica.takeLogBatch() {
      writeInPlace(batch, replica, &loop)
      deliver(replica.takeOutputs(), replica)
      for job in replica.takeJobs() { SystemThread.detached(name: "raft-snapshot", job) }
      apply(replica, isAlone: isAlone)
    }
    publish(replica)
    if let failure = replica.failure, !loop.hasReportedFailure {
      loop.hasReportedFailure = true
      let observers = failureObservers.withLock { $0 }
      executor.submit([.call { for observer in observers { observer(failure) } }])
    }
  }

  private func apply(_ replica: Replica, isAlone: Bool) {
    let work = replica.takeApplyWork()
    guard !work.isEmpty else { return }
    publish(replica)
    var entryCount = 0
    var isLong = false
    for item in work {
      switch item {
      case .entries(let entries, _): entryCount += entries.count
      case .restore: isLong = true
      default: break
      }
    }
    let isBest =
      isAlone && !isLong && entryCount <= Self.inPlaceEntriesMax && !replica.hasLogWork && inbox.withLock { $0.isEmpty }
    // A follower learns of a commit only with the leader's next message, so its times would say nothing.
    let isLeader = replica.role == .leader
    if isLeader { RaftMetrics.committed(work, in: replica.core.term, at: options.wallClock()) }
    let start = MetricClock.now
    if !(isBest && executor.runInPlace(work)) { executor.submit(work) }
    if isLeader { RaftMetrics.enqueue.record(since: start) }
  }

  // MARK: Writing the log

  /// Whether to use the writer thread. That costs two thread switches, which pays off if this thread has other work meanwhile:
  /// messages of other servers, or proposals of many clients. A few clients are served faster without it.
  private func mayUseWriter(_ loop: inout ConsensusLoop, isAlone: Bool) -> Bool {
    if isAlone, loop.overlap == 0, writer.isIdle { return false }
    if !loop.hasWriter, let thread = SystemThread.start(name: "raft-log", { [writer] in writer.runLoop() }) {
      threads.withLock { $0.append(thread) }
      loop.hasWriter = true
    }
    return loop.hasWriter
  }

  private func submit(_ batch: LogBatch, _ loop: inout ConsensusLoop) {
    writer.submit(batch)
    loop.overlap = batch.entryCount > Self.inPlaceEntriesMax ? Self.overlapExpected : max(0, loop.overlap - 1)
  }

  /// Adds the batches submitted later to one that the writer thread could not write.
  private func completed(_ input: ReplicaInput) -> ReplicaInput {
    guard case .logWritten(var batch, .failure(let error)) = input, error.leavesLogIntact else { return input }
    for operation in writer.takeBack() { batch.add(operation) }
    return .logWritten(batch, .failure(error))
  }

  private func writeInPlace(_ batch: LogBatch, _ replica: Replica, _ loop: inout ConsensusLoop) {
    let result = writer.write(batch)
    let arrived = inbox.withLock { $0.proposals.count }
    if max(batch.entryCount, arrived) > Self.inPlaceEntriesMax { loop.overlap = Self.overlapExpected }
    replica.handle(.logWritten(batch, result), now: SystemClock.now())
  }

  private func deliver(_ outputs: [ReplicaOutput], _ replica: Replica) {
    guard !outputs.isEmpty else { return }
    let header = replica.header
    for output in outputs {
      switch output {
      case .reply(let token, let response):
        replies.withLock { $0.waiting.removeValue(forKey: token) }?(response)
      case .request(let request, let server, let context):
        let completion = completion(of: context, from: server.id)
        guard let transport else {
          completion(.failure(.unreachable("no transport")))
          continue
        }
        transport.send(request, from: header, to: server, lane: context.lane, completion: completion)
      case .snapshot(let request, let reader, let server, let context):
        let completion = completion(of: context, from: server.id)
        guard let transport else {
          completion(.failure(.unreachable("no transport")))
          continue
        }
        transport.sendSnapshot(request, content: reader, from: header, to: server, completion: completion)
      }
    }
  }

  private func completion(
    of context: RequestContext, from peer: ServerID
  ) -> @Sendable (Result<RaftResponse, PeerFailure>) -> Void {
    { [inbox, start = MetricClock.now] result in
      Self.post(.response(result, from: peer, context), to: inbox)
      if case .success = result { RaftMetrics.roundTrip(context, to: peer)?.record(since: start) }
    }
  }

  private func publish(_ replica: Replica) {
    uncontestedFrom.store(replica.uncontestedFrom ?? .max, ordering: .releasing)
    lease.update(from: replica)
    if replica.hasNewCluster {
      replica.hasNewCluster = false
      cluster.withLock { cluster in
        cluster.identity = replica.cluster
        cluster.observer?(cluster.identity)
      }
    }
    let new = replica.publishedStatus
    let current = new.status
    let isLeaderNew = published.withLock { published in
      let status = published.status
      published = new
      // Compare the term, too: the same server may have lost leadership and regained it.
      return status.leader != current.leader || current.leader != nil && status.term != current.term
    }
    guard isLeaderNew else { return }
    let observers = leaderObservers.withLock { $0 }
    if !observers.isEmpty {
      executor.submit([.call { [leader = current.leader] in for observer in observers { observer(leader) } }])
    }
  }

  private func end(_ replica: Replica, _ loop: inout ConsensusLoop) {
    busy.end()
    if loop.hasWriter { writer.stop() }
    replica.storeLastCommit()
    replica.fail(.shutDown)
    executor.submit(replica.takeApplyWork())
    publish(replica)
    executor.stop()
  }
}
