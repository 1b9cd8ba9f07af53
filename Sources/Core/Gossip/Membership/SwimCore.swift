import Basics
import Model

/// Membership and failure detection: SWIM (Das, Gupta, Motivala 2002) with suspicion, refutation and Lifeguard (Dadgar,
/// Phillips, Currey 2017), as memberlist does it.
///
/// A pure core: methods take an event and the time; `effects` collects network operations and `notices` the events for the Serf
/// layer. It has no sockets and no clock; its random choices replay from the seed.
struct SwimCore: Sendable {
  enum Timer: Sendable {
    case probe
    /// No direct ack yet.
    case probeTimeout(sequence: UInt32)
    case probeEnd(sequence: UInt32)
    /// No ack to an indirect probe for another node.
    case relayTimeout(sequence: UInt32)
    case suspicion(node: String, generation: UInt64)
    /// Another node may take over the name of a dead or left one.
    case reclaim(node: String)
    case gossip
    case pushPull
  }

  /// The broadcast queues of the Serf layer, in the order in which packets are filled.
  enum UserQueue: Int, CaseIterable, Sendable {
    case intents, queries, events
  }

  let settings: GossipSettings
  var codec: PacketCodec
  var random: SeededRandom
  var timers = TimerQueue<Timer>()

  /// By name.
  var nodes = NodeTable()
  /// The names of all nodes in probe order.
  var probeOrder: [String] = []
  var probeIndex = 0
  var probe: Probe?
  /// The next probe became due during the current one.
  var probeIsOverdue = false
  /// Nodes that only respond over TCP and were already logged.
  var deafToDatagrams: Set<String> = []
  var relays: [UInt32: Relay] = [:]
  var lastSequence: UInt32 = 0
  var lastStream: StreamID = 0
  var streams: [StreamID: StreamPurpose] = [:]
  /// When a ping from an unknown or failed node last started a push/pull.
  var lastCatchUp: GossipInstant?
  var suspicions: [String: Suspicion] = [:]
  var lastGeneration: UInt64 = 0
  /// Claims to the names of known nodes, with the time of the last claim. At most one per name in `nodes`.
  var claims: [String: (address: NodeAddress, heardAt: GossipInstant)] = [:]
  /// The name under which each identity was last admitted.
  var identityHolders: [String: String] = [:]
  private(set) var ownIdentity: String?
  /// The nodes with this node's identity whose answer is awaited.
  var duplicates: [NodeAddress: DuplicateNode] = [:]
  /// When this node first knew another one.
  var joinedAt: GossipInstant?
  /// A random number for this run.
  let process: UInt64
  /// 0: healthy. Grows when this node misses acks that others receive.
  private(set) var healthScore = 0
  var incarnation: UInt32 = 0
  var hasLeft = false
  /// Whether the leave was broadcast often enough.
  private(set) var isLeaveBroadcast = false

  /// alive, suspect and dead.
  var broadcasts = TransmitQueue()
  var userBroadcasts = UserQueue.allCases.map { _ in TransmitQueue() }
  /// The payload of acks: this node's coordinate.
  var ackPayload: [UInt8] = []
  /// Why nodes may not join; nil: they may.
  let refusal: @Sendable ([Member]) -> String?

  var effects: [NetworkEffect] = []
  var notices: [SwimNotice] = []
  var tally = SwimTally()

  /// The token of the leave message in the queue.
  private static let leaveToken: UInt64 = 1

  init(_ settings: GossipSettings, seed: UInt64, refusal: @escaping @Sendable ([Member]) -> String?) {
    self.settings = settings
    self.refusal = refusal
    random = SeededRandom(seed: seed)
    process = seed
    codec = PacketCodec(settings)
  }

  var own: Node? { nodes[settings.name] }
  /// The cluster size for timeouts and retransmits: all known nodes.
  var nodeCount: Int { nodes.count }
  var transmitLimit: Int {
    TransmitQueue.transmitLimit(multiplier: settings.retransmitMultiplier, nodeCount: nodeCount)
  }

  // MARK: Lifecycle

  mutating func start(meta: [UInt8], _ now: GossipInstant) {
    incarnation = 1
    ownIdentity = settings.identity(in: meta)
    announceSelf(meta: meta, now)
    timers.schedule(.probe, at: now + random.part(of: settings.probeInterval))
    if settings.gossipInterval > .zero, settings.gossipNodes > 0 {
      timers.schedule(.gossip, at: now + random.part(of: settings.gossipInterval))
    }
    if settings.pushPullInterval > .zero {
      timers.schedule(.pushPull, at: now + random.part(of: settings.pushPullInterval) + pushPullPause)
    }
  }

  /// Broadcasts new tags.
  mutating func update(meta: [UInt8], _ now: GossipInstant) {
    incarnation &+= 1
    announceSelf(meta: meta, now)
  }

  private mutating func announceSelf(meta: [UInt8], _ now: GossipInstant) {
    var node = Node(name: settings.name, address: settings.advertised, changedAt: now)
    node.meta = meta
    node.versions = settings.versions
    node.incarnation = incarnation
    alive(node.aliveMessage, isOwnWord: true, now)
  }

  /// Broadcasts that this node leaves; `isLeaveBroadcast` is set when that is done.
  mutating func leave(_ now: GossipInstant) {
    guard !hasLeft, let own else { return }
    hasLeft = true
    dead(Accusation(incarnation: own.incarnation, node: own.name, from: own.name), now)
    if !nodes.values.contains(where: { $0.name != own.name && !$0.state.isGone }) { isLeaveBroadcast = true }
  }

  mutating func tick(_ now: GossipInstant) {
    while let timer = timers.pop(now) {
      switch timer {
      case .probe: probeDue(now)
      case .probeTimeout(let sequence): probeTimedOut(sequence, now)
      case .probeEnd(let sequence): probeEnded(sequence, now)
      case .relayTimeout(let sequence): relayTimedOut(sequence)
      case .suspicion(let node, let generation): suspicionEnded(node, generation, now)
      case .reclaim(let node): reclaim(node, now)
      case .gossip:
        gossip(now)
        timers.schedule(.gossip, at: now + settings.gossipInterval)
      case .pushPull:
        pushPullDue()
        timers.schedule(.pushPull, at: now + pushPullPause)
      }
    }
  }

  // MARK: Helpers

  mutating func log(_ level: GossipLogLevel, _ text: @autoclosure () -> String) { notices.append(.log(level, text())) }

  mutating func changeHealth(by delta: Int) {
    healthScore = min(max(healthScore + delta, 0), settings.awarenessMaximum - 1)
  }

  mutating func nextSequence() -> UInt32 {
    lastSequence &+= 1
    return lastSequence
  }

  mutating func nextIncarnation(above accused: UInt32) -> UInt32 {
    incarnation &+= 1
    if incarnation <= accused { incarnation = accused &+ 1 }
    return incarnation
  }

  /// Up to `count` random nodes. The number of draws is limited, so there may be fewer even if more qualify.
  mutating func randomNodes(_ count: Int, where fits: (Node) -> Bool) -> [Node] {
    var chosen: [Node] = []
    guard !probeOrder.isEmpty else { return chosen }
    for _ in 0..<3 * probeOrder.count where chosen.count < count {
      let name = probeOrder[Int.random(in: probeOrder.indices, using: &random)]
      guard let node = nodes[name], !chosen.contains(where: { $0.name == name }), fits(node) else { continue }
      chosen.append(node)
    }
    return chosen
  }

  // MARK: Broadcasts

  /// Queues a message about a node, replacing an older one about the same node.
  mutating func broadcast(_ message: SwimMessage, about node: String) {
    let isLeave = hasLeft && node == settings.name
    broadcasts.add(message.encoded, name: node, token: isLeave ? Self.leaveToken : nil)
  }

  /// Queues a message of the Serf layer.
  mutating func broadcast(_ message: [UInt8], in queue: UserQueue, token: UInt64? = nil) {
    userBroadcasts[queue.rawValue].add(message, token: token)
  }

  /// Takes messages to fill a packet.
  ///
  /// - Parameter limit: Bytes, the overhead of each part included.
  mutating func takeBroadcasts(limit: Int) -> [[UInt8]] {
    let overhead = CompoundMessage.overhead
    var messages = broadcasts.take(overhead: overhead, limit: limit, transmitLimit: transmitLimit)
    if !broadcasts.takeFinished().isEmpty { isLeaveBroadcast = true }
    // Messages of the Serf layer get a type byte.
    let userOverhead = overhead + 1
    var free = limit - messages.reduce(0) { $0 + $1.count + overhead }
    for queue in userBroadcasts.indices {
      guard free > userOverhead else { break }
      for message in userBroadcasts[queue].take(overhead: userOverhead, limit: free, transmitLimit: transmitLimit) {
        free -= message.count + userOverhead
        messages.append([MessageType.user.rawValue] + message)
      }
    }
    return messages
  }

  /// Tokens of Serf messages that were retransmitted often enough.
  mutating func takeFinishedBroadcasts() -> [UInt64] {
    userBroadcasts.indices.flatMap { userBroadcasts[$0].takeFinished() }
  }

  // MARK: Sending

  /// Sends a message and fills the packet with broadcasts.
  mutating func send(_ message: SwimMessage, to recipient: GossipRecipient) {
    let encoded = message.encoded
    let free = settings.datagramBytes - encoded.count - CompoundMessage.overhead - codec.overhead
    let news = takeBroadcasts(limit: free)
    for packet in CompoundMessage.packets([encoded] + news) {
      effects.append(.send(packet, to: recipient, checksum: false))
    }
  }

  /// Sends a message of the Serf layer in its own packet.
  mutating func sendUser(_ message: [UInt8], to recipient: GossipRecipient) {
    effects.append(.send([MessageType.user.rawValue] + message, to: recipient, checksum: false))
  }

  private mutating func gossip(_ now: GossipInstant) {
    tally.gossipRounds += 1
    guard !broadcasts.isEmpty || userBroadcasts.contains(where: { !$0.isEmpty }) else { return }
    let own = settings.name
    let deadTime = settings.gossipToTheDeadTime
    let receivers = randomNodes(settings.gossipNodes) { node in
      switch node.state {
      case .alive, .suspect: node.name != own
      case .dead: node.name != own && now - node.changedAt <= deadTime
      case .left: false
      }
    }
    for node in receivers {
      let news = takeBroadcasts(limit: settings.datagramBytes - CompoundMessage.overhead - codec.overhead)
      guard !news.isEmpty else { return }
      for packet in CompoundMessage.packets(news) {
        effects.append(
          .send(packet, to: node.recipient, checksum: node.versions.maximum >= ProtocolVersions.checksum))
      }
    }
  }
}
