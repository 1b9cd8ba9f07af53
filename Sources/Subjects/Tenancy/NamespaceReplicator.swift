import Model
import ProconsulKernel
import ProconsulStore

/// Takes over the namespaces of the primary datacenter while this server leads a secondary one. The tasks of each namespace
/// replicate its policies, roles, tokens and config entries.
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
    let answer = try await CancellableCall<Answer<[Namespace]>>().result { [options] completion in
      secondary.query(NamespaceList(isComplete: true), options, on: leader.loop, completion)
    }
    let local = leader.current().tables.namespaceRecords.rows.values.map(\.value)
    let plan = Self.plan(local: local, primary: answer.value, now: leader.wallClock())
    for command in plan.commands { _ = try await leader.proposals.commit(Command(command)) }
    return plan.isComplete ? answer.index : 0
  }

  /// The commands that make the local namespaces those of the primary.
  ///
  /// - Returns: also whether they do; a namespace that was created again has to wait until the old one is gone.
  static func plan(local: [Namespace], primary: [Namespace], now: Timestamp) -> (
    commands: [NamespaceCommand], isComplete: Bool
  ) {
    var wanted = Dictionary(primary.filter { $0.deletedAt == nil }.map { ($0.name, $0) }) { $1 }
    var commands: [NamespaceCommand] = []
    var isComplete = true
    for var old in local {
      let new = wanted.removeValue(forKey: old.name)
      if let new, old.scope.isDefault || (new.id == old.id && old.deletedAt == nil) {
        if new.settings != old.settings { commands.append(NamespaceCommand(.set, new.settings)) }
        continue
      }
      if new != nil { isComplete = false }
      guard old.deletedAt == nil else { continue }
      old.deletedAt = now
      commands.append(NamespaceCommand(.delete, old))
    }
    // The default namespace has a record only once it was edited.
    let missing = wanted.values.filter { $0.createIndex > 0 }.sorted { bytewiseLess($0.name, $1.name) }
    return (commands + missing.map { NamespaceCommand(.set, $0.settings) }, isComplete)
  }
}

extension Namespace {
  /// What is the same in all datacenters.
  fileprivate var settings: Namespace {
    var settings = self
    settings.usage = nil
    // The primary has enforced this limit, and a replica must not lack an intention.
    settings.budget?.limits.configEntries = 0
    settings.createIndex = 0
    settings.modifyIndex = 0
    return settings
  }
}
