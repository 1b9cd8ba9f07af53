import Basics
import Logging
import Model
import NIOCore
import ProconsulKernel
import ProconsulStore
import Synchronization

/// Replicates the primary datacenter's policies, roles and global tokens while this server leads a secondary one.
///
/// Each kind has its own blocking query. After a change, the differences are fetched and logged in batches.
final class Replicator: Sendable {
  typealias Propose = @Sendable (Command, @escaping @Sendable (Result<CommandResult, ServerError>) -> Void) -> Void

  private let secondary: SecondaryDatacenter
  private let store: StateStore
  private let loop: any EventLoop
  private let logger: Logger
  private let propose: Propose
  private let progress: Mutex<ACLReplicationStatus>
  private let tasks = Mutex<[Task<Void, Never>]>([])

  init(
    _ secondary: SecondaryDatacenter, store: StateStore, loop: any EventLoop, logger: Logger, propose: @escaping Propose
  ) {
    self.secondary = secondary
    self.store = store
    self.loop = loop
    self.logger = logger
    self.propose = propose
    var status = ACLReplicationStatus()
    status.enabled = true
    status.sourceDatacenter = secondary.primary.name
    status.replicationType = secondary.primary.replicatesTokens ? "tokens" : "policies"
    progress = Mutex(status)
  }

  var status: ACLReplicationStatus { progress.withLock { $0 } }

  /// Starts or restarts replication: the state may have been replaced.
  func startLeading() {
    stop()
    progress.withLock { $0.running = true }
    var started = [replicate(ReplicatedPolicies.self), replicate(ReplicatedRoles.self)]
    if secondary.primary.replicatesTokens { started.append(replicate(ReplicatedTokens.self)) }
    tasks.withLock { [started] in $0 = started }
  }

  /// Retries immediately, if this server leads.
  func restart() {
    if status.running { startLeading() }
  }

  func stopLeading() {
    stop()
    progress.withLock { $0.running = false }
  }

  private func stop() {
    let running = tasks.withLock { tasks in
      defer { tasks = [] }
      return tasks
    }
    for task in running { task.cancel() }
  }

  private func replicate<Kind: ReplicatedKind>(_ kind: Kind.Type) -> Task<Void, Never> {
    Task { await self.run(kind) }
  }

  // MARK: rounds

  private func run<Kind: ReplicatedKind>(_ kind: Kind.Type) async {
    var index: UInt64 = 0
    var failures = 0
    while !Task.isCancelled {
      do throws(ServerError) {
        let new = try await round(kind, since: index)
        // A lower index means that the primary was restored or replaced.
        index = new < index ? 0 : new
        failures = 0
        ReplicationMetrics.record(Kind.subject, index: new)
        progress.withLock {
          Kind.record(new, &$0)
          $0.lastSuccess = WallClock.now()
        }
      } catch {
        if Task.isCancelled { return }
        (index, failures) = (0, failures + 1)
        ReplicationMetrics.record(Kind.subject, index: nil)
        failed(kind, error)
      }
      try? await Task.sleep(for: .nanoseconds(pause(failures).nanoseconds))
    }
  }

  /// Jitter spreads the retries of servers that failed at the same time.
  private func pause(_ failures: Int) -> GoDuration {
    let pause = secondary.primary.pace.pause(afterFailures: failures).nanoseconds
    return GoDuration(nanoseconds: failures == 0 ? pause : .random(in: pause / 2...max(pause, 1)))
  }

  private func failed<Kind: ReplicatedKind>(_ kind: Kind.Type, _ error: ServerError) {
    let text = "failed to replicate ACL \(Kind.name) changes: \(error)"
    logger.warning("\(text)", metadata: ["primary": "\(secondary.primary.name)"])
    progress.withLock {
      $0.lastError = WallClock.now()
      $0.lastErrorMessage = text
    }
  }

  /// Waits for a change in the primary and applies it here.
  /// - Returns: the index of the replicated state.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  private func round<Kind: ReplicatedKind>(_ kind: Kind.Type, since index: UInt64) async throws(ServerError) -> UInt64 {
    let answer = try await query(Kind.list, since: index)
    let plan = ReplicationPlan(local: Kind.stubs(store.current), primary: Kind.stubs(answer.value))
    for ids in ReplicationBatches.ids(plan.deletions) { try await log(Kind.deletion(ids)) }
    for ids in ReplicationBatches.ids(plan.upserts) {
      let items = try Kind.items(try await query(Kind.batch(ids)).value)
      if !Kind.areComplete(items, store.current) {
        // The objects have arrived before the ones that they link to.
        _ = try await round(ReplicatedPolicies.self, since: 0)
        if Kind.self == ReplicatedTokens.self { _ = try await round(ReplicatedRoles.self, since: 0) }
      }
      for batch in ReplicationBatches.items(items, size: { $0.messagePack.count }) { try await log(Kind.upsert(batch)) }
    }
    if !plan.isEmpty {
      logger.debug(
        "replicated",
        metadata: [
          "kind": "\(Kind.name)", "upserts": "\(plan.upserts.count)", "deletions": "\(plan.deletions.count)",
        ])
    }
    return answer.index
  }

  private func query<Query: ReadQuery>(
    _ query: Query, since index: UInt64 = 0
  ) async throws(ServerError) -> Answer<Query.Reply> {
    var options = QueryOptions()
    options.token = secondary.replicationToken.revealed
    options.minIndex = index
    let call = CancellableCall<Answer<Query.Reply>>()
    return try await call.result { [options] completion in
      self.secondary.query(query, options, on: self.loop, completion)
    }
  }

  private func log(_ command: AccessControlCommand) async throws(ServerError) {
    if Task.isCancelled { throw .noLeader }
    let call = CancellableCall<CommandResult>()
    let result = try await call.result { completion in
      self.propose(Command(command), completion)
      return nil
    }
    _ = try result.success(prefix: "")
  }
}
