import Logging
import Model
import NIOCore
import ProconsulACL
import ProconsulKernel
import ProconsulStore

/// Replicates the primary datacenter's config entries while this server leads a secondary one.
final class ConfigEntryReplicator: LeaderTask {
  private let primary: PrimaryEntries
  private let datacenter: String
  /// Returns the state of the namespace that is being replicated.
  private let current: @Sendable () -> StateSnapshot
  /// Whether requests without a token see nothing (default policy `deny`).
  private let needsToken: Bool
  private let proposals: LeaderProposals
  private let rounds: ReplicationRounds

  init(
    _ secondary: SecondaryDatacenter, datacenter: String, needsToken: Bool,
    current: @escaping @Sendable () -> StateSnapshot, loop: any EventLoop,
    logger: Logger, proposals: LeaderProposals
  ) {
    primary = PrimaryEntries(secondary, on: loop)
    self.datacenter = datacenter
    self.needsToken = needsToken
    self.current = current
    self.proposals = proposals
    rounds = ReplicationRounds(
      secondary, of: "config-entries", in: current().scope, failure: "failed to replicate config entries",
      logger: logger)
  }

  /// Starts or restarts replication: the state may have been replaced.
  func startLeading() {
    rounds.start { (index, token) async throws(ServerError) in try await self.round(since: index, token: token) }
  }

  func stopLeading() { rounds.stop() }

  /// Waits for a change in the primary and applies it here.
  /// - Returns: the index of the replicated state.
  private func round(since index: UInt64, token: Secret) async throws(ServerError) -> UInt64 {
    var options = QueryOptions(in: current().scope)
    options.token = token.revealed
    if needsToken, options.token.isEmpty {
      // Without a token, the primary does not report that results were filtered.
      throw .permissionDenied("acl.tokens.replication is not set")
    }
    options.minIndex = index
    let listed = try await primary.next(options)
    var plan = ConfigEntryReplicationPlan(
      local: ConfigEntryListAll(ConfigEntryReplicationPlan.kinds).evaluate(current()).value, primary: listed.entries,
      datacenter: datacenter)
    if proposals.obstacle(to: .intentions) != nil {
      for change in plan.takeLegacyIntentions() { try await log(change) }
    }
    try await apply(plan.changes)
    return listed.index
  }

  /// A change may depend on another one, so rejected changes are retried as long as any succeeds.
  private func apply(_ changes: [ConfigEntryRequest]) async throws(ServerError) {
    if try await applyTogether(changes) { return }
    var remaining = changes
    while !remaining.isEmpty {
      var refused: [ConfigEntryRequest] = []
      var reason: ServerError?
      for change in remaining {
        do throws(ServerError) {
          try await log(change)
        } catch .rejected(let text), .unwritableNamespace(let text) {
          refused.append(change)
          reason = .rejected("\(change.entry.kind.rawValue)/\(change.entry.name): \(text)")
        }
      }
      if let reason, refused.count == remaining.count { throw reason }
      remaining = refused
    }
  }

  /// Applies the changes atomically, because the primary may have changed entries together that cannot change one at a
  /// time.
  ///
  /// - Returns: whether the changes were applied.
  private func applyTogether(_ changes: [ConfigEntryRequest]) async throws(ServerError) -> Bool {
    let state = current()
    let concernsOtherNamespaces = state.tables.hasNamespaces && changes.first?.entry.kind == .proxyDefaults
    guard changes.count > 1 || concernsOtherNamespaces, proposals.obstacle(to: ConfigEntryBatch.feature) == nil else {
      return false
    }
    let batch = ConfigEntryBatch(
      changes.map { ConfigEntryBatch.Operation($0, in: state.scope) }, datacenter: datacenter,
      author: CommandAuthor(.replication))
    guard batch.exceededLimit == nil, case .number = try await proposals.commitOrDefer(batch.command) else {
      return false
    }
    return true
  }

  private func log(_ change: ConfigEntryRequest) async throws(ServerError) {
    var change = change
    change.token = CommandAuthor(.replication).logged
    _ = try await proposals.commitOrDefer(Command(change)).success(prefix: "")
  }

  private func log(_ change: IntentionRequest) async throws(ServerError) {
    var change = change
    change.token = CommandAuthor(.replication).logged
    _ = try await proposals.commitOrDefer(Command(change)).success(prefix: "")
  }
}
