import Basics
import Model
import NIOCore
import ProconsulGossip

/// What gossip tells every agent about the servers.
enum ServerNews: Sendable {
  /// The RPC addresses of those that are alive have changed.
  case servers([String])
  case leaderElected
}

/// The gossip of all simulated agents. Runs on one event loop.
///
/// What passes between two simulated agents is a change of `SharedMembership`. What passes between a simulated agent and a real
/// one is a real packet or stream, at the rate that the real one would see in a pool of this size: members choose their partners
/// at random, so each receives as much as one sends.
final class FleetGossip {
  typealias Entry = SharedMembership.Entry

  /// What a real member has not been told often enough.
  struct Backlog {
    var membership = TransmitQueue()
    var serf = TransmitQueue()
  }

  let loop: any EventLoop
  let settings: GossipSettings
  let codec: PacketCodec
  let environment: AgentEnvironment
  let layout: Layout
  let joinAddresses: [NodeAddress]
  private let sockets: GossipSockets
  private let listener: (ServerNews) -> Void
  var random = SeededRandom(seed: .random(in: 0 ... .max))
  var membership: SharedMembership
  private var backlogs: [NodeAddress: Backlog] = [:]
  private var seenSerfMessages: Set<[UInt8]> = []
  /// The Lamport clock of Serf, and the time of each member's last intent.
  var serf = SerfState()
  private(set) var servers: [String] = []
  /// What to do when a ping is acknowledged, by its sequence number.
  var awaitedAcks: [UInt32: () -> Void] = [:]
  var lastSequence: UInt32 = 0
  /// How often each agent was started or killed, which ends its earlier attempts to join.
  var lives: [Int]
  var nextDecoding = NIODeadline.distantPast
  var failedJoins = 0

  static func start(
    _ environment: AgentEnvironment, key: String, on loop: any EventLoop, listener: @escaping (ServerNews) -> Void
  ) -> EventLoopFuture<NIOLoopBound<FleetGossip>> {
    do {
      let gossip = NIOLoopBound(try FleetGossip(environment, key: key, on: loop, listener: listener), eventLoop: loop)
      let interval = TimeAmount(gossip.value.settings.gossipInterval.duration)
      loop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in gossip.value.round() }
      let opened = gossip.value.sockets.open(
        on: loop, packet: { gossip.value.received($0, at: $1, from: $2) }, connection: { try gossip.value.serve($0) })
      return opened.map { gossip }
    } catch {
      return loop.makeFailedFuture(error)
    }
  }

  private init(
    _ environment: AgentEnvironment, key: String, on loop: any EventLoop, listener: @escaping (ServerNews) -> Void
  ) throws {
    let fleet = environment.settings
    self.loop = loop
    self.environment = environment
    layout = environment.layout
    self.listener = listener
    joinAddresses = fleet.join.compactMap { NodeAddress($0) }
    guard let first = joinAddresses.first, joinAddresses.count == fleet.join.count,
      joinAddresses.allSatisfy(\.ip.isLoopback)
    else { throw FleetError("Join must list loopback addresses with their ports") }
    // Only the timing and the keys are used, which are the same for all agents.
    var settings = GossipSettings.agents(name: "", advertised: first, isServer: false)
    settings.keyring = try GossipKeyring(keys: [Base64.decode(key).get()])
    settings.label = environment.scope.partitionOrEmpty
    self.settings = settings
    codec = PacketCodec(settings)
    membership = SharedMembership(settings)
    lives = Array(repeating: 0, count: layout.agentCount)
    sockets = try GossipSockets()
  }

  var port: UInt16 { sockets.port }
  var now: GossipInstant { GossipInstant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }
  var counters: Figures { ["failed_joins": Double(failedJoins), "refutations": Double(membership.refutations)] }

  /// A running agent; nil if a few draws find none.
  func anyAgent() -> Entry? {
    (0..<8).lazy.compactMap { _ in self.membership.entries.randomElement() }.first { $0.isRunning }
  }

  // MARK: Rounds

  private func round() {
    guard let agent = anyAgent() else { return }
    probeRound()
    membership.endSuspicions(by: agent.node.name, now)
    spreadNews()
    let pushPullPause = settings.pushPullPause(nodeCount: membership.entries.count)
    for member in membership.real.map({ membership.entries[$0] }) where !member.state.isGone {
      for _ in 0..<settings.gossipNodes { send(nil, from: anyAgent() ?? agent, to: member.address) }
      if Double.random(in: 0..<pushPullPause.inSeconds) < settings.gossipInterval.inSeconds {
        pushPull(from: agent, with: member.address)
      }
    }
  }

  /// Queues the changes of the member list for the real members, and tells the agents about the servers.
  func spreadNews() {
    let broadcasts = membership.takeBroadcasts()
    if broadcasts.isEmpty { return }
    for (message, name) in broadcasts {
      let encoded = message.encoded
      queue { $0.membership.add(encoded, name: name) }
    }
    environment.announcedSize.store(membership.announcedSize, ordering: .relaxed)
    let alive = membership.servers
    guard alive != servers else { return }
    servers = alive
    listener(.servers(alive))
  }

  /// Passes a message of Serf on, unless it is known.
  func broadcast(serf message: [UInt8]) {
    guard seenSerfMessages.insert(message).inserted else { return }
    queue { $0.serf.add(message) }
    guard message.first == SerfMessageType.userEvent.rawValue,
      (try? UserEventMessage(messagePack: message.dropFirst()))?.name == "consul:new-leader"
    else { return }
    listener(.leaderElected)
  }

  private func queue(_ add: (inout Backlog) -> Void) {
    for index in membership.real { add(&backlogs[membership.entries[index].address, default: Backlog()]) }
  }

  // MARK: Packets

  /// Sends a message, and fills its packet with broadcasts.
  func send(_ message: SwimMessage?, from agent: Entry, to address: NodeAddress) {
    let overhead = CompoundMessage.overhead
    let limit = TransmitQueue.transmitLimit(
      multiplier: settings.retransmitMultiplier, nodeCount: membership.entries.count)
    var parts = message.map { [$0.encoded] } ?? []
    var free: Int { parts.reduce(settings.datagramBytes - codec.overhead - overhead) { $0 - $1.count - overhead } }
    if var backlog = backlogs.removeValue(forKey: address) {
      parts += backlog.membership.take(overhead: overhead, limit: free, transmitLimit: limit)
      // A message of Serf gets one more byte for its type.
      parts += backlog.serf.take(overhead: overhead + 1, limit: free, transmitLimit: limit)
        .map { SwimMessage.user($0).encoded }
      backlogs[address] = backlog
    }
    for content in CompoundMessage.packets(parts) {
      guard let packet = try? codec.seal(content, checksum: message == nil, using: &random) else { continue }
      sockets.send(packet, from: agent.address.ip, to: address)
    }
  }

  private func received(_ packet: [UInt8], at receiver: IPAddress, from sender: NodeAddress) {
    guard let agent = membership[receiver], agent.isRunning, let content = try? codec.open(packet) else { return }
    for message in MessageDecoder(content).messages {
      switch message {
      case .ping(let ping): send(.ack(ack(ping)), from: agent, to: sender)
      case .indirectPing(let request): relay(request, by: agent, for: sender)
      case .ack(let ack): awaitedAcks.removeValue(forKey: ack.sequence)?()
      case .nack: break
      case .alive(let alive): membership.alive(alive)
      case .suspect(let accusation): membership.suspect(accusation, now)
      case .dead(let accusation): membership.dead(accusation)
      case .user(let bytes): broadcast(serf: bytes)
      }
    }
  }
}
