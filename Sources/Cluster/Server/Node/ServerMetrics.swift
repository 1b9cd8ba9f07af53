import Model
import ProconsulRaft
import ProconsulState
import ProconsulTelemetry

/// The metrics of a server, looked up once.
package enum ServerMetrics {
  private static let registry = MetricsRegistry.shared

  static let sessionEnd = registry.sample("session_ttl.invalidate")

  static let query = registry.counter("rpc.query", isHot: true)
  /// RPC requests, and those answered with an error.
  package static let request = registry.counter("rpc.request", isHot: true)
  package static let requestError = registry.counter("rpc.request_error")
  package static let acceptedConnection = registry.counter("rpc.accept_conn")
  package static let raftConnection = registry.counter("rpc.raft_handoff")
  /// Reads forwarded to another datacenter.
  package static let crossDatacenter = LabelledCounter("rpc.cross-dc", label: "datacenter")
  /// RPCs of a client agent that exceeded its own limit, and failed ones.
  package static let callsExceeded = registry.counter("client.rpc.exceeded")
  package static let callsFailed = registry.counter("client.rpc.failed")
  static let consistentRead = registry.sample("rpc.consistentRead")
  static let verifyLeader = registry.counter("raft.verify_leader")

  static let apply = registry.counter("raft.apply", isHot: true)
  static let commitTime = registry.sample("raft.commitTime")
  static let fsmApply = registry.sample("raft.fsm.apply")
  /// Invalid log entries.
  static let refusedEntries = registry.counter("raft.fsm.refused")
  static let commitLogs = registry.gauge("raft.commitNumLogs")
  static let reapTombstones = registry.sample("leader.reapTombstones")
  static let reconcile = registry.sample("leader.reconcile")
  static let reconcileMember = registry.sample("leader.reconcileMember")
  static let tokenResolution = registry.sample("acl.ResolveToken")
  static let tokenHit = registry.counter("acl.token.cache_hit", isHot: true)
  static let tokenMiss = registry.counter("acl.token.cache_miss")
  static let restore = registry.sample("raft.fsm.restore")
  static let lastRestore = MetricLevel("raft.fsm.lastRestoreDuration")
  static let persist = registry.sample("fsm.persist")

  /// Pending blocking queries of all servers in the process.
  static let blockingQueries = MetricLevel("rpc.queries_blocking")

  // MARK: applied commands

  private static let fsmRegister = registry.sample("fsm.register")
  private static let fsmDeregister = registry.sample("fsm.deregister")
  private static let fsmCoordinates = registry.sample("fsm.coordinate.batch-update")
  private static let fsmTransaction = registry.sample("fsm.txn")
  private static let fsmAutopilot = registry.sample("fsm.autopilot")
  private static let fsmAuthority = operations(
    "fsm.ca", CARequest.Operation.allCases.map(\.rawValue))
  private static let fsmLeaf = registry.sample("fsm.ca.leaf", [MetricLabel("op", CALeafRequest.incrementIndex)])
  private static let fsmKeys = operations("fsm.kvs", KVOp.allCases.map(\.rawValue))
  private static let fsmSession = operations("fsm.session", ["create", "destroy"])
  private static let fsmTombstone = operations("fsm.tombstone", ["reap"])

  private static func operations(_ name: String, _ operations: [String]) -> [String: MetricSample] {
    Dictionary(uniqueKeysWithValues: operations.map { ($0, registry.sample(name, [MetricLabel("op", $0)])) })
  }

  /// The metric for the execution time of a command.
  static func sample(_ command: Command) -> MetricSample? {
    switch command {
    case .register: fsmRegister
    case .deregister: fsmDeregister
    case .kvs(let request): fsmKeys[request.op]
    case .session(let request): fsmSession[request.op]
    case .tombstone(let request): fsmTombstone[request.op]
    case .coordinates: fsmCoordinates
    case .txn: fsmTransaction
    case .autopilot: fsmAutopilot
    case .certificateAuthority(let request): fsmAuthority[request.op]
    case .leafIndex: fsmLeaf
    case .accessControl(let command): sample(command)
    case .preparedQuery(let request): rare("fsm.prepared-query", request.op)
    case .intention(let request): rare("fsm.intention", request.op)
    case .configEntry(let request): rare("fsm.config_entry.\(request.entry.kind.rawValue)", request.op)
    case .federationState(let request): request.state.map { rare("fsm.federation_state.\($0.datacenter)", request.op) }
    case .systemMetadata(let request): rare("fsm.system_metadata", request.op)
    case .carried, .manualAddresses, .ignored: nil
    }
  }

  private static func sample(_ command: AccessControlCommand) -> MetricSample {
    switch command {
    case .legacy(let request): rare("fsm.acl", request.op)
    case .bootstrap: rare("fsm.acl.token", "bootstrap")
    case .setTokens: rare("fsm.acl.token", "upsert")
    case .deleteTokens: rare("fsm.acl.token", "delete")
    case .setPolicies: rare("fsm.acl.policy", "upsert")
    case .deletePolicies: rare("fsm.acl.policy", "delete")
    case .setRoles: rare("fsm.acl.role", "upsert")
    case .deleteRoles: rare("fsm.acl.role", "delete")
    case .setBindingRules: rare("fsm.acl.bindingrule", "upsert")
    case .deleteBindingRules: rare("fsm.acl.bindingrule", "delete")
    case .setAuthMethods: rare("fsm.acl.authmethod", "upsert")
    case .deleteAuthMethods: rare("fsm.acl.authmethod", "delete")
    }
  }

  /// For commands that are too rare for the lookup to matter.
  private static func rare(_ name: String, _ operation: String) -> MetricSample {
    registry.sample(name, [MetricLabel("op", operation)])
  }
}
