import Basics
package import Model
import NIOCore
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore
import Synchronization

/// The leader's ACL tasks: creates the built-in policies and tokens, or in a secondary datacenter replicates them from the
/// primary, and deletes expired tokens.
package final class ACLLeaderTasks: LeaderTask {
  private struct Expiry {
    var task: Scheduled<Void>?
    var deadline: Timestamp?
  }

  /// Tokens deleted by one command; the next one follows immediately.
  private static let batchSize = 256

  private let settings: AccessControlSettings?
  private let store: StateStore
  private let loop: any EventLoop
  private let now: @Sendable () -> Timestamp
  private let creation: PersistentDuty
  private let deletion: PersistentDuty
  /// Nil in the primary datacenter.
  private let replicator: Replicator?
  private let expiry = Mutex(Expiry())

  init(
    _ settings: AccessControlSettings?, replicator: Replicator? = nil, store: StateStore, loop: any EventLoop,
    proposals: LeaderProposals, now: @escaping @Sendable () -> Timestamp = WallClock.now
  ) {
    self.now = now
    self.replicator = replicator
    self.settings = settings
    self.store = store
    self.loop = loop
    creation = PersistentDuty(proposals: proposals, loop: loop)
    deletion = PersistentDuty(proposals: proposals, loop: loop)
  }

  package func startLeading() {
    guard let settings else { return }
    if let replicator {
      replicator.startLeading()
    } else {
      creation.perform { [store, now] in Self.initialCommands(settings, store.current, now: now()) }
    }
    schedule()
  }

  /// Restarts replication, which may succeed with the new token.
  package func replicationTokenChanged() { replicator?.restart() }

  package func stopLeading() {
    replicator?.stopLeading()
    creation.stop()
    deletion.stop()
    expiry.withLock {
      $0.task?.cancel()
      $0 = Expiry()
    }
  }

  /// Reschedules the expiry after a change of tokens.
  package func applied(_ batch: AppliedBatch) {
    if settings != nil, !batch.commands(AccessControlCommand.self).isEmpty || !batch.namespaces.isEmpty { schedule() }
  }

  /// The replication status of this datacenter. Known only to the leader.
  package var replicationStatus: ACLReplicationStatus { replicator?.status ?? ACLReplicationStatus() }

  /// Creates what is missing: the built-in policies, the initial management token and the anonymous token.
  static func initialCommands(
    _ settings: AccessControlSettings, _ state: StateSnapshot, now: Timestamp
  ) -> [Command] {
    var commands: [Command] = []
    // The text of an older release stays: Consul's servers refuse a change of it, and its secondary datacenters would
    // stop replicating policies. `PolicySource` uses today's rules instead.
    for policy in BuiltinPolicies.all where state.aclPolicy(id: policy.id).value == nil {
      commands.append(Command(AccessControlCommand.setPolicies(ACLPolicyBatchSetRequest([policy]))))
    }
    if !settings.initialManagement.isEmpty, state.aclTokenRow(secret: settings.initialManagement) == nil {
      var token = ACLToken()
      token.accessorID = ACLIdentifiers.unused { state.aclToken(accessor: $0).value != nil }
      token.secretID = settings.initialManagement
      token.description = MatchedPhrase.Stored.initialManagementToken
      token.policies = [ACLLink(id: ACLPolicy.managementID, name: BuiltinPolicies.management.name)]
      token.createTime = now
      commands.append(command(token, isBootstrap: state.aclBootstrapIndex == 0))
    }
    if state.aclToken(accessor: ACLToken.anonymousAccessor).value == nil {
      var token = ACLToken()
      token.accessorID = ACLToken.anonymousAccessor
      token.secretID = ACLToken.anonymousSecret
      token.description = MatchedPhrase.Stored.anonymousToken
      token.createTime = now
      commands.append(command(token, isBootstrap: false))
    }
    return commands
  }

  /// The command that stores a new token.
  package static func command(_ token: ACLToken, isBootstrap: Bool) -> Command {
    var token = token
    token.hash = token.contentHash
    if isBootstrap {
      var request = ACLTokenBootstrapRequest()
      request.token = token
      return Command(AccessControlCommand.bootstrap(request))
    }
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    return Command(AccessControlCommand.setTokens(request))
  }

  // MARK: Expired tokens

  private func schedule() {
    let next = store.current.nextTokenExpiration
    expiry.withLock { expiry in
      guard expiry.deadline != next else { return }
      expiry.task?.cancel()
      expiry.task = nil
      expiry.deadline = next
      guard let next else { return }
      let delay = max(next.since(now()).nanoseconds, 0)
      // The system clock may be adjusted, so expiry is checked at least once a day.
      expiry.task = loop.scheduleTask(in: .nanoseconds(min(delay, 86_400_000_000_000))) { [weak self] in self?.reap() }
    }
  }

  private func reap() {
    let isLeading = expiry.withLock { expiry in
      let was = expiry.task != nil
      expiry = Expiry()
      return was
    }
    guard isLeading else { return }
    deletion.perform { [weak self] in self?.deletions() ?? [] }
  }

  private func deletions() -> [Command] {
    let expired = store.current.expiredTokens(at: now(), limit: Self.batchSize)
    // The deletion changes tokens and so triggers the next check.
    if !expired.isEmpty {
      return Dictionary(grouping: expired, by: \.scope).sorted { $0.key < $1.key }.map { scope, tokens in
        Command(AccessControlCommand.deleteTokens(ACLTokenBatchDeleteRequest(tokens.map(\.accessorID)))).in(scope)
      }
    }
    schedule()
    return []
  }
}
