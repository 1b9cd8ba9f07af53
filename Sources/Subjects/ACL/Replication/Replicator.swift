import Basics
import Logging
import Model
import NIOCore
import ProconsulKernel
import ProconsulStore
import Synchronization

/// Replicates the primary datacenter's policies, roles and global tokens while this server leads a secondary one.
///
/// Each kind has its own blocking query. After a change, the differences are fetched and committed in batches.
package final class Replicator: LeaderTask {
  private let secondary: SecondaryDatacenter
  private let scope: Scope
  private let current: @Sendable () -> StateSnapshot
  private let loop: any EventLoop
  private let logger: Logger
  private let proposals: LeaderProposals
  private let progress: Mutex<ACLReplicationStatus>
  private let tasks = Mutex<[ReplicationRounds]>([])

  /// Nil in the primary datacenter.
  init?(_ leader: LeaderContext) {
    guard let secondary = leader.secondary else { return nil }
    self.secondary = secondary
    scope = leader.scope
    current = leader.current
    loop = leader.loop
    logger = leader.logger
    proposals = leader.proposals
    var status = ACLReplicationStatus()
    status.enabled = true
    status.sourceDatacenter = secondary.primary.name
    status.replicationType = secondary.primary.replicatesTokens ? "tokens" : "policies"
    progress = Mutex(status)
  }

  var status: ACLReplicationStatus { progress.withLock { $0 } }

  /// Starts or restarts replication: the state may have been replaced.
  package func startLeading() {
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

  package func stopLeading() {
    stop()
    progress.withLock { $0.running = false }
  }

  private func stop() {
    let running = tasks.withLock { tasks in
      defer { tasks = [] }
      return tasks
    }
    for rounds in running { rounds.stop() }
  }

  private func replicate<Kind: ReplicatedKind>(_ kind: Kind.Type) -> ReplicationRounds {
    let failure = "failed to replicate ACL \(Kind.name) changes"
    let rounds = ReplicationRounds(secondary, of: Kind.subject, in: scope, failure: failure, logger: logger)
    rounds.start { [self] (index, _) async throws(ServerError) in
      do throws(ServerError) {
        let new = try await round(kind, since: index)
        progress.withLock {
          Kind.record(new, &$0)
          $0.lastSuccess = WallClock.now()
        }
        return new
      } catch {
        if !Task.isCancelled { recordFailure("\(failure): \(error)") }
        throw error
      }
    }
    return rounds
  }

  private func recordFailure(_ message: String) {
    progress.withLock {
      $0.lastError = WallClock.now()
      $0.lastErrorMessage = message
    }
  }

  /// Waits for a change in the primary and applies it here.
  /// - Returns: the index of the replicated state.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  private func round<Kind: ReplicatedKind>(_ kind: Kind.Type, since index: UInt64) async throws(ServerError) -> UInt64 {
    let answer = try await query(Kind.list, since: index)
    let plan = ReplicationPlan(local: Kind.stubs(current()), primary: Kind.stubs(answer.value))
    for ids in ReplicationBatches.ids(plan.deletions) { try await log(Kind.deletion(ids)) }
    let doubtful = index == 0 ? Kind.doubtful(current()) : [:]
    let changed = Set(plan.upserts)
    for ids in ReplicationBatches.ids(changed.union(doubtful.keys).sorted(by: bytewiseLess)) {
      let items = try Kind.items(try await query(Kind.batch(ids)).value).filter { item in
        let (id, hash) = Kind.contents(item)
        return changed.contains(id) || doubtful[id] != hash
      }
      if !Kind.areComplete(items, current()) {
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
    var options = QueryOptions(in: scope)
    options.token = secondary.replicationToken.revealed
    options.minIndex = index
    return try await secondary.answer(to: query, options, on: loop)
  }

  private func log(_ command: AccessControlCommand) async throws(ServerError) {
    _ = try await proposals.commitOrDefer(Command(command)).success(prefix: "")
  }
}
