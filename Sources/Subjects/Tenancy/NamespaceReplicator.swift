import Logging
import Model
import ProconsulKernel
import ProconsulStore

/// Replicates the namespaces of the primary datacenter while this server leads a secondary datacenter. The tasks of
/// each namespace replicate its policies, roles, tokens and config entries.
final class NamespaceReplicator: LeaderTask {
  private let secondary: SecondaryDatacenter
  private let leader: LeaderContext
  private let rounds: ReplicationRounds

  /// Nil in the primary datacenter.
  init?(_ leader: LeaderContext) {
    guard let secondary = leader.secondary else { return nil }
    self.secondary = secondary
    self.leader = leader
    rounds = ReplicationRounds(
      secondary, of: "namespaces", in: .default, failure: "failed to replicate namespaces", logger: leader.logger)
  }

  func startLeading() {
    rounds.start { [self] (index, token) async throws(ServerError) in try await round(since: index, token: token) }
  }

  func stopLeading() { rounds.stop() }

  private func round(since index: UInt64, token: Secret) async throws(ServerError) -> UInt64 {
    var options = QueryOptions(in: .default)
    options.token = token.revealed
    options.minIndex = index
    let answer = try await secondary.answer(to: NamespaceList(isComplete: true), options, on: leader.loop)
    let tables = leader.current().tables
    let local = tables.namespaceRecords.rows.values.map(\.value).filter { !$0.holdsOnlyImports }
    let absent = Set(local.map(\.id)).subtracting(answer.value.map(\.id))
    let plan = NamespaceReplicationPlan(
      local: local, restoredAt: tables.index(of: IndexName.restore), primary: answer.value,
      deleted: try await deleted(among: absent, token: token), now: leader.wallClock())
    for var command in plan.commands {
      command.isRemembered = command.operation == .delete
      _ = try await leader.proposals.commit(Command(command))
      guard command.namespace.isOrphaned else { continue }
      leader.logger.warning(
        "keeping a namespace that the primary datacenter does not have; create it there again, or delete it here",
        metadata: ["namespace": "\(command.namespace.name)"])
    }
    return plan.isComplete ? answer.index : 0
  }

  /// A primary that runs Consul cannot report deletions, so nothing counts as deleted.
  private func deleted(among ids: Set<String>, token: Secret) async throws(ServerError) -> Set<String> {
    if ids.isEmpty { return [] }
    var options = QueryOptions(in: .default)
    options.token = token.revealed
    do throws(ServerError) {
      let answer = try await secondary.answer(to: DeletedNamespaces(among: ids.sorted()), options, on: leader.loop)
      return Set(answer.value)
    } catch {
      guard case .unknownMethod = error else { throw error }
      return []
    }
  }
}
