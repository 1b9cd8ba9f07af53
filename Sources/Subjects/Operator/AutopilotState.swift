package import Model
import ProconsulRaft

/// The leader's observations of a server in the Raft configuration.
package struct ServerObservation: Sendable, Equatable {
  package var id: String
  package var name = ""
  /// `ip:port`
  package var address: String
  /// From gossip.
  package var nodeStatus = "none"
  package var version = ""
  package var meta = StringMap()
  package var isVoter = true
  package var isReadReplica = false
  /// From the metadata of its node; "" without redundancy zones.
  package var zone = ""
  /// What upgrades compare; "" unless autopilot manages them.
  package var upgradeVersion = ""
  /// The time since the leader's last contact; nil if there was none.
  package var lastContact: GoDuration?
  package var lastTerm: UInt64 = 0
  /// The last entry that the server is known to have stored.
  package var lastIndex: UInt64 = 0
  /// It lacks entries or votes that it once had, and so does not vote.
  package var isIncomplete = false

  package init(id: String, address: String) {
    self.id = id
    self.address = address
  }
}

/// What autopilot wants a server to be. The raw values are the `NodeType` of the API.
package enum ServerRole: String, Sendable {
  case voter
  case readReplica = "read-replica"
  case zoneVoter = "zone-voter"
  /// Votes besides the voter of its zone, because there are too few zones with a healthy server.
  case zoneExtraVoter = "zone-extra-voter"
  case zoneStandby = "zone-standby"
}

/// How far the servers of the newest version have taken over.
package struct UpgradeProgress: Sendable, Equatable {
  package enum Status: String, Sendable {
    case disabled, idle, promoting, demoting
    case awaitNewVoters = "await-new-voters"
    case leaderTransfer = "leader-transfer"
    case awaitNewServers = "await-new-servers"
    case awaitServerRemoval = "await-server-removal"
  }

  package var status: Status
  package var targetVersion: String

  package init(_ status: Status, targetVersion: String) {
    self.status = status
    self.targetVersion = targetVersion
  }
}

/// The health of the servers, as their leader sees it. A pure core: time is passed in.
package struct AutopilotState: Sendable, Equatable {
  package struct Server: Sendable, Equatable {
    package var observation: ServerObservation
    package var isLeader = false
    package var isHealthy = false
    /// When `isHealthy` last changed.
    package var stableSince: Timestamp
    package var role = ServerRole.voter
    /// Whether it cannot be counted on for a quorum, even if it answers, because its log does not keep up with the
    /// leader's. Only the leader knows this.
    package fileprivate(set) var isBehind = false
    fileprivate var catchUp = CatchUp()

    /// Whether it is behind for a reason that will not pass with the next few messages.
    package var isStuck: Bool { catchUp.isStuck || observation.isIncomplete }

    package init(
      observation: ServerObservation, isLeader: Bool = false, isHealthy: Bool = false, stableSince: Timestamp
    ) {
      self.observation = observation
      self.isLeader = isLeader
      self.isHealthy = isHealthy
      self.stableSince = stableSince
    }
  }

  /// In the order of the Raft configuration.
  package var servers: [Server] = []
  /// Nil unless autopilot manages upgrades.
  package var upgrade: UpgradeProgress?
  package private(set) var leader = ""

  package init() {}

  package init(leader: String, servers: [Server]) {
    self.leader = leader
    self.servers = servers
  }

  /// The next state. A server whose health is unchanged keeps its `stableSince`.
  ///
  /// - Parameter leader: The id of the leader.
  package func next(
    _ observations: [ServerObservation], leader: String, configuration: AutopilotConfiguration, now: Timestamp
  ) -> AutopilotState {
    var state = AutopilotState()
    state.leader = leader
    let lead = observations.first { $0.id == leader }
    state.servers = observations.map { observation in
      var server = Server(observation: observation, stableSince: now)
      server.isLeader = observation.id == leader
      let before = servers.first { $0.observation.id == observation.id }
      if let lead {
        if let before { server.catchUp = before.catchUp }
        server.catchUp.observe(stored: observation.lastIndex, of: lead.lastIndex, now: now)
        let isClose =
          lead.lastIndex - min(observation.lastIndex, lead.lastIndex) <= configuration.maxTrailingLogs
          // A burst of writes must not cost a server its place, but a server has to get close to earn one.
          || (before?.isBehind == false && server.catchUp.isCloseInTime(at: now))
        server.isBehind = server.isStuck || observation.lastTerm != lead.lastTerm || !isClose
        server.isHealthy = !server.isBehind && Self.isPresent(observation, configuration)
      }
      if let before, before.isHealthy == server.isHealthy { server.stableSince = before.stableSince }
      return server
    }
    return state
  }

  private static func isPresent(_ server: ServerObservation, _ configuration: AutopilotConfiguration) -> Bool {
    guard server.nodeStatus == "alive", let contact = server.lastContact else { return false }
    return contact <= configuration.lastContactThreshold
  }

  /// Whether every server is healthy; false if there are none.
  package var isHealthy: Bool { !servers.isEmpty && servers.allSatisfy(\.isHealthy) }

  package var voters: [String] { servers.filter(\.observation.isVoter).map(\.observation.id) }

  /// How many voters can fail without losing quorum.
  package var failureTolerance: Int {
    let voters = servers.filter(\.observation.isVoter)
    return max(voters.filter(\.isHealthy).count - (voters.count / 2 + 1), 0)
  }

  /// How many servers can fail one after the other, if a standby takes the place of each.
  package var optimisticFailureTolerance: Int {
    let able = servers.count { $0.isHealthy && ($0.observation.isVoter || $0.role == .zoneStandby) }
    return max(able - (voters.count / 2 + 1), 0)
  }
}

extension AutopilotState.Server {
  /// The server's role in Raft.
  package var status: String { isLeader ? "leader" : observation.isVoter ? "voter" : "non-voter" }
}
