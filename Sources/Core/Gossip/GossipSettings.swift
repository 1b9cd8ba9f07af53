package import Basics
package import Model
import ProconsulSystem

/// The settings of one node in one pool. The defaults are Consul's for a LAN.
package struct GossipSettings: Sendable {
  // MARK: Identity

  /// Unique in the pool.
  package var name: String
  /// The address at which other nodes reach this one.
  package var advertised: NodeAddress
  package var tags: [String: String] = [:]
  package var versions = ProtocolVersions.own
  /// Empty: none. Packets with another label are dropped.
  package var label = ""

  // MARK: Failure detection (SWIM, Lifeguard)

  /// Time between probes; each goes to the next member of a shuffled list.
  package var probeInterval = GoDuration.seconds(1)
  /// How long to wait for a direct ack before indirect probes. Should be the 99th percentile of the round-trip time.
  package var probeTimeout = GoDuration.milliseconds(500)
  /// Number of members asked for an indirect probe.
  package var indirectChecks = 3
  /// Minimum suspicion timeout in probe intervals (× log10 of the number of nodes).
  package var suspicionMultiplier = 4
  /// Maximum suspicion timeout, for unconfirmed suspicions, as a multiple of the minimum.
  package var suspicionMaximumMultiplier = 6
  /// Limit of the health score. The score of a node that misses acks multiplies its own probe interval.
  package var awarenessMaximum = 8
  /// Whether unanswered probes are repeated over TCP.
  package var usesStreamPings = true
  /// How long after a failure a node with another address may take over the name. 0: never.
  package var deadNodeReclaimTime = GoDuration.zero
  /// The tag that identifies a node when its address changes. "": none.
  package var identityTag = ""
  /// Whether two live nodes with different names are refused if they have the same identity.
  package var hasUniqueIdentities = false

  // MARK: Dissemination

  package var gossipInterval = GoDuration.milliseconds(200)
  /// Number of members that each gossip round goes to.
  package var gossipNodes = 3
  /// How long dead nodes still receive gossip, so that they can refute it.
  package var gossipToTheDeadTime = GoDuration.seconds(30)
  /// How often a broadcast is retransmitted (× log10 of the number of nodes).
  package var retransmitMultiplier = 4
  /// Time between push/pulls with a random node. 0: none.
  package var pushPullInterval = GoDuration.seconds(30)
  /// Timeout for connecting, and for each direction of a push/pull.
  package var streamTimeout = GoDuration.seconds(10)
  package var compresses = true
  /// Maximum size of a gossip packet in bytes.
  package var datagramBytes = 1400
  /// Nil: all.
  package var allowedNetworks: [CIDR]?

  // MARK: Encryption

  package var keyring = GossipKeyring()
  package var verifiesIncoming = true
  package var verifiesOutgoing = true

  // MARK: Members and events (Serf)

  /// How long to wait until own broadcasts were retransmitted often enough.
  package var broadcastTimeout = GoDuration.seconds(5)
  /// How long a leaving node stays, so that the leave can spread.
  package var leavePropagateDelay = GoDuration.seconds(1)
  package var reapInterval = GoDuration.seconds(15)
  /// How long intents about unknown members are kept.
  package var recentIntentTimeout = GoDuration.minutes(5)
  package var reconnectInterval = GoDuration.seconds(30)
  /// When failed members are reaped.
  package var reconnectTimeout = GoDuration.hours(24)
  /// The tag with a member's own `reconnectTimeout`. Empty: none.
  package var reconnectTimeoutTag = ""
  /// A member that fails and rejoins within this time is flapping. Shorter than a machine's restart.
  package var flapTimeout = GoDuration.seconds(60)
  /// When members that left are reaped.
  package var tombstoneTimeout = GoDuration.hours(24)
  package var queueCheckInterval = GoDuration.seconds(30)
  /// Maximum number of messages in each queue.
  package var queueDepthMaximum = 4096
  /// If above 0: at least this, and twice the number of members, instead of `queueDepthMaximum`.
  package var queueDepthMinimum = 0
  package var eventBufferCount = 512
  package var queryBufferCount = 512
  /// Default query timeout in gossip intervals (× log10 of the number of nodes).
  package var queryTimeoutMultiplier = 16
  package var querySizeMaximum = 1024
  package var queryResponseSizeMaximum = 1024
  package var userEventSizeMaximum = 512
  /// Whether a name conflict is resolved by a vote of the other members; the minority shuts down.
  package var resolvesNameConflicts = true
  /// How long to repeat a lost vote before giving up: the other node may be dead without anyone having noticed.
  package var nameConflictTimeout = GoDuration.zero
  package var usesCoordinates = true
  /// Whether a node rejoins its previous peers when it restarts after a leave.
  package var rejoinsAfterLeave = false

  /// The time between a node's push/pulls. Larger clusters use longer intervals (wire/gossip.md, section 7).
  package func pushPullPause(nodeCount: Int) -> GoDuration {
    let threshold = 32.0
    guard nodeCount > Int(threshold) else { return pushPullInterval }
    return pushPullInterval
      * (Int((Platform.binaryLogarithm(Double(nodeCount)) - Platform.binaryLogarithm(threshold)).rounded(.up)) + 1)
  }

  /// For a LAN, with round-trip times of milliseconds.
  package static func lan(name: String, advertised: NodeAddress) -> GossipSettings {
    GossipSettings(name: name, advertised: advertised)
  }

  /// For nodes in different datacenters.
  package static func wan(name: String, advertised: NodeAddress) -> GossipSettings {
    var settings = GossipSettings(name: name, advertised: advertised)
    settings.streamTimeout = .seconds(30)
    settings.suspicionMultiplier = 6
    settings.pushPullInterval = .seconds(60)
    settings.probeTimeout = .seconds(3)
    settings.probeInterval = .seconds(5)
    settings.gossipNodes = 4
    settings.gossipInterval = .milliseconds(500)
    settings.gossipToTheDeadTime = .seconds(60)
    return settings
  }

  /// For the agents of a datacenter.
  ///
  /// - Parameter isServer: servers never give up their name in a conflict.
  package static func agents(name: String, advertised: NodeAddress, isServer: Bool) -> GossipSettings {
    var settings = lan(name: name, advertised: advertised)
    settings.adaptToAgents()
    settings.resolvesNameConflicts = !isServer
    settings.hasUniqueIdentities = true
    return settings
  }

  /// For the servers of all datacenters.
  package static func servers(name: String, advertised: NodeAddress) -> GossipSettings {
    var settings = wan(name: name, advertised: advertised)
    settings.adaptToAgents()
    settings.gossipNodes = 3
    settings.resolvesNameConflicts = false
    return settings
  }

  private mutating func adaptToAgents() {
    // A replacement machine should join soon. Consul's agents wait 30 s.
    deadNodeReclaimTime = .seconds(10)
    nameConflictTimeout = .seconds(60)
    identityTag = "id"
    reconnectTimeout = .hours(72)
    reconnectTimeoutTag = "rc_tm"
    leavePropagateDelay = .seconds(3)
    queueDepthMinimum = 4096
  }
}
