package import Model
import ProconsulBaseSubjects

// The two formats in which the leader reports autopilot's view of the servers.

/// The health of all servers (`Operator.ServerHealth`).
package struct AutopilotHealthReply: Record {
  private var isHealthy = false
  private var failureTolerance = 0
  fileprivate var servers: [AutopilotServerHealth] = []
  fileprivate var upgradeStatus = ""
  fileprivate var targetVersion = ""

  package init() {}

  package init(_ state: AutopilotState) {
    isHealthy = state.isHealthy
    failureTolerance = state.failureTolerance
    servers = state.servers.map { AutopilotServerHealth($0) }
    upgradeStatus = state.upgrade?.status.rawValue ?? ""
    targetVersion = state.upgrade?.targetVersion ?? ""
  }

  package static let schema = Schema<AutopilotHealthReply>("structs.AutopilotHealthReply") {
    $0.field("Healthy", \.isHealthy)
    $0.field("FailureTolerance", \.failureTolerance)
    $0.field("Servers", \.servers)
    $0.field("UpgradeStatus", \.upgradeStatus, [.omitEmpty, .omitEmptyOnWire])
    $0.field("TargetVersion", \.targetVersion, [.omitEmpty, .omitEmptyOnWire])
  }
}

extension AutopilotState {
  /// Converts the leader's response.
  package init(_ reply: AutopilotHealthReply) {
    let servers = reply.servers.map(\.known)
    self.init(leader: servers.first(where: \.isLeader)?.observation.id ?? "", servers: servers)
    upgrade = UpgradeProgress.Status(rawValue: reply.upgradeStatus).map {
      UpgradeProgress($0, targetVersion: reply.targetVersion)
    }
  }
}

private struct AutopilotServerHealth: Record {
  /// The gossip member statuses, indexed by their wire values.
  private static let statuses = ["none", "alive", "leaving", "left", "failed"]

  private var server = AutopilotState.Server()
  private var serfStatus = 0
  /// "" for a plain voter.
  private var role = ""
  private var lastContact = GoDuration.zero

  init() {}

  init(_ server: AutopilotState.Server) {
    self.server = server
    serfStatus = Self.statuses.firstIndex(of: server.observation.nodeStatus) ?? 0
    lastContact = server.observation.contact
    if server.role != .voter { role = server.role.rawValue }
  }

  var known: AutopilotState.Server {
    var known = server
    known.observation.nodeStatus = Self.statuses.indices.contains(serfStatus) ? Self.statuses[serfStatus] : "none"
    known.observation.meta = ["consul-version": server.observation.version]
    known.observation.lastContact = lastContact.nanoseconds < 0 ? nil : lastContact
    known.role = ServerRole(rawValue: role) ?? .voter
    known.observation.isReadReplica = known.role == .readReplica
    return known
  }

  static let schema = Schema<AutopilotServerHealth>("structs.AutopilotServerHealth") {
    $0.field("ID", \.server.observation.id)
    $0.field("Name", \.server.observation.name)
    $0.field("Address", \.server.observation.address)
    $0.field("SerfStatus", \.serfStatus)
    $0.field("Version", \.server.observation.version)
    $0.field("Leader", \.server.isLeader)
    $0.field("LastContact", \.lastContact)
    $0.field("LastTerm", \.server.observation.lastTerm)
    $0.field("LastIndex", \.server.observation.lastIndex)
    $0.field("Healthy", \.server.isHealthy)
    $0.field("Voter", \.server.observation.isVoter)
    $0.field("StableSince", \.server.stableSince)
    $0.field("NodeType", \.role, [.omitEmpty, .omitEmptyOnWire])
    $0.field("RedundancyZone", \.server.observation.zone, [.omitEmpty, .omitEmptyOnWire])
    $0.field("UpgradeVersion", \.server.observation.upgradeVersion, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// The servers as autopilot sees them (`Operator.AutopilotState`).
package struct AutopilotStateReply: Record {
  private var isHealthy = false
  private var failureTolerance = 0
  /// By their ids.
  private var servers: [String: AutopilotServerState] = [:]
  private var leader = ""
  private var voters: [String] = []

  package init() {}

  package init(_ state: AutopilotState) {
    isHealthy = state.isHealthy
    failureTolerance = state.failureTolerance
    servers = Dictionary(
      state.servers.map { ($0.observation.id, AutopilotServerState($0)) }, uniquingKeysWith: { first, _ in first })
    leader = state.leader
    voters = state.voters
  }

  package static let schema = Schema<AutopilotStateReply>("autopilot.State") {
    $0.field("Healthy", \.isHealthy)
    $0.field("FailureTolerance", \.failureTolerance)
    $0.field("Servers", \.servers)
    $0.field("Leader", \.leader)
    $0.field("Voters", \.voters)
  }
}

private struct AutopilotServerState: Record {
  struct Identity: Record {
    var server = AutopilotState.Server()
    var raftVersion = 3
    var nodeType = ""

    static let schema = Schema<Identity>("autopilot.Server") {
      $0.field("ID", \.server.observation.id)
      $0.field("Name", \.server.observation.name)
      $0.field("Address", \.server.observation.address)
      $0.field("NodeStatus", \.server.observation.nodeStatus)
      $0.field("Version", \.server.observation.version)
      $0.field("Meta", \.server.observation.meta)
      $0.field("RaftVersion", \.raftVersion)
      $0.field("IsLeader", \.server.isLeader)
      $0.field("NodeType", \.nodeType)
    }
  }

  struct Stats: Record {
    var lastContact = GoDuration.zero
    var lastTerm: UInt64 = 0
    var lastIndex: UInt64 = 0

    static let schema = Schema<Stats>("autopilot.ServerStats") {
      $0.field("LastContact", \.lastContact)
      $0.field("LastTerm", \.lastTerm)
      $0.field("LastIndex", \.lastIndex)
    }
  }

  struct Health: Record {
    var isHealthy = false
    var stableSince = Timestamp()

    static let schema = Schema<Health>("autopilot.ServerHealth") {
      $0.field("Healthy", \.isHealthy)
      $0.field("StableSince", \.stableSince)
    }
  }

  private var server = Identity()
  /// `leader`, `voter` or `non-voter`.
  private var state = ""
  private var stats = Stats()
  private var health = Health()

  init() {}

  init(_ server: AutopilotState.Server) {
    let seen = server.observation
    let isPlainNonVoter = server.role == .voter && !seen.isVoter
    self.server = Identity(server: server, nodeType: isPlainNonVoter ? "non-voter" : server.role.rawValue)
    state = server.status
    stats = Stats(lastContact: seen.contact, lastTerm: seen.lastTerm, lastIndex: seen.lastIndex)
    health = Health(isHealthy: server.isHealthy, stableSince: server.stableSince)
  }

  static let schema = Schema<AutopilotServerState>("autopilot.ServerState") {
    $0.field("Server", \.server)
    $0.field("State", \.state)
    $0.field("Stats", \.stats)
    $0.field("Health", \.health)
  }
}

extension AutopilotState.Server {
  fileprivate init() { self.init(observation: ServerObservation(id: "", address: ""), stableSince: Timestamp()) }
}

extension ServerObservation {
  /// The time since the leader's last contact; negative if there was none.
  fileprivate var contact: GoDuration { lastContact ?? GoDuration(nanoseconds: -1) }
}
