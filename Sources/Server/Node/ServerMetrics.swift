import Model
import ProconsulRaft
package import ProconsulTelemetry

/// The metrics of a server, looked up once.
package enum ServerMetrics {
  private static let registry = MetricsRegistry.shared

  static let query = registry.counter("rpc.query", isHot: true)
  /// RPC requests, and those answered with an error.
  package static let request = registry.counter("rpc.request", isHot: true)
  package static let requestError = registry.counter("rpc.request_error")
  package static let acceptedConnection = registry.counter("rpc.accept_conn")
  package static let raftConnection = registry.counter("rpc.raft_handoff")
  /// Reads forwarded to another datacenter.
  package static let crossDatacenter = LabelledCounter("rpc.cross-dc", label: "datacenter")
  /// The agent's own RPCs, as opposed to those that it receives.
  package static let calls = registry.counter("client.rpc", isHot: true)
  /// RPCs of a client agent that exceeded its own limit, and failed ones.
  package static let callsExceeded = registry.counter("client.rpc.exceeded")
  package static let callsFailed = registry.counter("client.rpc.failed")
  static let consistentRead = registry.sample("rpc.consistentRead")
  static let verifyLeader = registry.counter("raft.verify_leader")

  static let apply = registry.counter("raft.apply", isHot: true)
  static let fsmApply = registry.sample("raft.fsm.apply")
  /// Invalid log entries.
  static let refusedEntries = registry.counter("raft.fsm.refused")
  static let comparisons = registry.counter("state.comparisons")
  static let reconcile = registry.sample("leader.reconcile")
  static let reconcileMember = registry.sample("leader.reconcileMember")
  static let restore = registry.sample("raft.fsm.restore")
  static let lastRestore = MetricLevel("raft.fsm.lastRestoreDuration")
  static let persist = registry.sample("fsm.persist")

  /// Pending blocking queries of all servers in the process.
  static let blockingQueries = MetricLevel("rpc.queries_blocking")
}
