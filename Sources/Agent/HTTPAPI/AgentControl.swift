package import Model
package import NIOCore
package import ProconsulACL
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulOperator
package import ProconsulProxySpec
import ProconsulRoutes

/// The Raft leader and peers of each datacenter.
package protocol RaftDirectory: Sendable {
  /// The RPC address of a datacenter's leader; "" if there is none.
  func leaderAddress(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<String>
  /// The RPC addresses of a datacenter's Raft peers.
  func peerAddresses(in datacenter: String, on loop: any EventLoop) -> EventLoopFuture<[String]>
}

/// What the API needs from the agent: its identity, membership and lifecycle. Supplied by the composition root.
package protocol AgentControl: ACLServers, DatacenterDirectory, RaftDirectory {
  var nodeName: String { get }
  var isServer: Bool { get }
  var version: AgentVersion { get }

  /// The Raft configuration, from the leader or, for a stale read, from any server.
  func raftServers(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<[RaftPeer]>

  /// The health of the servers, as their leader sees it.
  func autopilotState(_ options: QueryOptions, on loop: any EventLoop) -> EventLoopFuture<AutopilotState>
  /// Examines this agent and, with the token, the servers of its datacenter.
  func diagnose(token: String, on loop: any EventLoop) -> EventLoopFuture<Diagnosis>
  /// Whether this is a server whose damaged state cannot tell which tokens are valid.
  var isSetBack: Bool { get }
  /// Whether this is a client agent that reaches no server, and so cannot look up tokens.
  var reachesNoServer: Bool { get }
  /// Only why there is no leader or no connection, which anybody may learn from these two kinds of agent.
  func diagnoseOutage(token: String, on loop: any EventLoop) -> EventLoopFuture<Diagnosis>
  /// Removes a Raft peer by ID or address.
  func removePeer(_ request: RaftRemovePeerRequest, on loop: any EventLoop) -> EventLoopFuture<Void>
  /// Transfers leadership to a server; "" picks the most up-to-date one.
  func transferLeadership(to id: String, token: String, on loop: any EventLoop) -> EventLoopFuture<Void>

  /// Lists or changes the gossip keys, in this datacenter's pool or in all pools.
  func keyring(_ request: KeyringRequest, on loop: any EventLoop) -> EventLoopFuture<[KeyringResponse]>
  /// Asks a server in another datacenter to broadcast a user event. `payload` is in gossip's encoding.
  func fireEvent(
    _ name: String, payload: [UInt8], datacenter: String, token: String, on loop: any EventLoop
  ) -> EventLoopFuture<Void>

  /// The known LAN or WAN members; nil if this agent is not in that pool.
  func members(wan: Bool, in partition: Scope) -> [AgentMember]?
  /// `Config`, `DebugConfig`, `Coord`, `Member`, `Stats`, `Meta` and `xDS`, as `/v1/agent/self` shows them.
  func describe(_ writer: inout JSONWriter)
  /// The host's CPU, memory, disk and operating system.
  func describeHost(_ writer: inout JSONWriter)
  /// The metrics of the last completed interval.
  func describeMetrics(_ writer: inout JSONWriter)
  /// Calls `receive`, on any thread, with each completed interval's metrics as one line of JSON, until cancelled.
  func streamMetrics(_ receive: @escaping @Sendable (String) -> Void) -> any LogSubscription
  /// The metrics in Prometheus format; nil if that is not configured.
  var prometheusMetrics: String? { get }

  /// The proxies that get their configuration from this agent, sorted by node and id.
  var proxies: [ConnectedProxy] { get }

  /// A local proxy's configuration, as soon as its hash differs from the request's or `wait` has elapsed.
  /// `completion` runs on `loop`.
  func snapshot(
    _ request: ProxySnapshotRequest, wait: TimeAmount, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<HashedSnapshot, SnapshotPending>) -> Void
  ) -> (any PendingQuery)?

  /// Joins the cluster of `address`.
  func join(_ address: String, wan: Bool, on loop: any EventLoop) -> EventLoopFuture<Void>
  /// Marks a failed member as left; `prune` removes it from the member list.
  func forceLeave(_ node: String, in partition: Scope, wan: Bool, prune: Bool, on loop: any EventLoop)
    -> EventLoopFuture<Void>
  /// Leaves the cluster. The agent stops once the response is sent.
  func leave(on loop: any EventLoop) -> EventLoopFuture<Void>
  /// Reloads the configuration.
  func reload(on loop: any EventLoop) -> EventLoopFuture<Void>
  /// Sets one of the agent's own tokens, by its name in the API.
  func setToken(_ kind: AgentTokenKind, _ token: String, on loop: any EventLoop) -> EventLoopFuture<Void>
  /// Calls `receive`, on any thread, with log lines at `level` or above, until cancelled.
  func monitor(level: String, json: Bool, _ receive: @escaping @Sendable (String) -> Void) -> any LogSubscription
}

/// A client's subscription to log lines or metrics.
package protocol LogSubscription: Sendable {
  func cancel()
}

package enum AgentTokenKind: String, Sendable, CaseIterable {
  case user = "default"
  case agent
  case recovery = "agent_recovery"
  case replication
  case configFileRegistration = "config_file_service_registration"
  case dns

  /// Accepts the API's names, including deprecated ones.
  package init?(path: String) {
    switch path {
    case "default", "acl_token": self = .user
    case "agent", "acl_agent_token": self = .agent
    case "agent_recovery", "agent_master", "acl_agent_master_token": self = .recovery
    case "replication", "acl_replication_token": self = .replication
    case "config_file_service_registration": self = .configFileRegistration
    case "dns": self = .dns
    default: return nil
    }
  }
}

/// The running build.
package struct AgentVersion: Record {
  package var sha = ""
  /// RFC 3339.
  package var buildDate = ""
  package var human = ""
  package var fips = ""

  package init() {}

  package static let schema = Schema<AgentVersion>("agent.Version") {
    $0.field("SHA", \.sha)
    $0.field("BuildDate", \.buildDate)
    $0.field("HumanVersion", \.human)
    $0.field("FIPS", \.fips)
  }
}

/// A member of a gossip pool.
package struct AgentMember: Record {
  package var name = ""
  /// An IP address.
  package var address = ""
  package var port = 0
  package var tags = StringMap()
  /// 0 none, 1 alive, 2 leaving, 3 left, 4 failed.
  package var status = 0
  package var protocolMin = 0
  package var protocolMax = 0
  package var protocolCurrent = 0
  package var delegateMin = 0
  package var delegateMax = 0
  package var delegateCurrent = 0

  package init() {}

  package static let schema = Schema<AgentMember>("serf.Member") {
    $0.field("Name", \.name)
    $0.field("Addr", \.address)
    $0.field("Port", \.port)
    $0.field("Tags", \.tags)
    $0.field("Status", \.status)
    $0.field("ProtocolMin", \.protocolMin)
    $0.field("ProtocolMax", \.protocolMax)
    $0.field("ProtocolCur", \.protocolCurrent)
    $0.field("DelegateMin", \.delegateMin)
    $0.field("DelegateMax", \.delegateMax)
    $0.field("DelegateCur", \.delegateCurrent)
  }
}
