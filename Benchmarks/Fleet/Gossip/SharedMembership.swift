import Model
import ProconsulGossip
import ProconsulServer

/// The one member list of all simulated agents: what one of them learns, all know at once. A value without sockets or clocks,
/// which follows the rules of wire/gossip.md, section 4.
struct SharedMembership {
  struct Entry {
    var node: RemoteNode
    var address: NodeAddress
    /// The number of a simulated agent; nil for a real one.
    var agent: Int?
    /// Whether a simulated agent runs. The others find out only by probing it.
    var isRunning = false

    var state: NodeState { NodeState(rawValue: node.state) ?? .dead }
  }

  /// A message to pass on, and the member that it is about.
  typealias Broadcast = (message: SwimMessage, about: String)

  private let settings: GossipSettings
  private(set) var entries: [Entry] = []
  /// The positions of real members in `entries`.
  private(set) var real: [Int] = []
  private var byName: [String: Int] = [:]
  private var byAddress: [IPAddress: Int] = [:]
  private var suspicions: [Int: Suspicion] = [:]
  private var broadcasts: [Broadcast] = []
  /// How often a running agent had to refute an accusation.
  private(set) var refutations = 0

  init(_ settings: GossipSettings) { self.settings = settings }

  subscript(address: IPAddress) -> Entry? { byAddress[address].map { entries[$0] } }

  /// The RPC addresses of the servers that have not failed.
  var servers: [String] {
    real.map { entries[$0] }.filter { !$0.state.isGone }.compactMap { entry in
      let member = ClusterMember(
        name: entry.node.name, address: entry.address.ip.description, port: Int(entry.address.port),
        tags: Tags.decode(entry.node.meta.bytes))
      return ServerMember(member)?.rpcAddress
    }
  }

  /// The largest `MemberTable.sizeTag` of the servers.
  var announcedSize: Int {
    real.compactMap { Tags.decode(entries[$0].node.meta.bytes)[MemberTable.sizeTag].flatMap { Int($0) } }.max() ?? 0
  }

  mutating func takeBroadcasts() -> [Broadcast] {
    defer { broadcasts = [] }
    return broadcasts
  }

  // MARK: Simulated agents

  /// Returns the agent's entry. One that was suspected or dead announces a higher incarnation.
  mutating func start(agent: Int, name: String, address: NodeAddress, tags: [String: String]) -> Entry {
    let known = byName[name]
    let node = RemoteNode(
      name: name, address: Bytes(address.ip.bytes), port: address.port, meta: Bytes(Tags.encode(tags)),
      state: NodeState.dead.rawValue, versions: Bytes(settings.versions.bytes))
    let index = known ?? add(Entry(node: node, address: address, agent: agent))
    entries[index].isRunning = true
    if entries[index].state != .alive { announce(index, incarnation: entries[index].node.incarnation + 1) }
    return entries[index]
  }

  mutating func kill(name: String) {
    if let index = byName[name] { entries[index].isRunning = false }
  }

  private mutating func add(_ entry: Entry) -> Int {
    let index = entries.count
    entries.append(entry)
    byName[entry.node.name] = index
    byAddress[entry.address.ip] = index
    if entry.agent == nil { real.append(index) }
    return index
  }

  private mutating func announce(_ index: Int, incarnation: UInt32) {
    set(index, .alive, incarnation: incarnation)
    let node = entries[index].node
    let alive = Alive(
      incarnation: incarnation, node: node.name, address: node.address, port: node.port, meta: node.meta,
      versions: node.versions)
    broadcasts.append((.alive(alive), node.name))
  }

  private mutating func set(_ index: Int, _ state: NodeState, incarnation: UInt32) {
    entries[index].node.state = state.rawValue
    entries[index].node.incarnation = incarnation
    suspicions[index] = nil
  }

  // MARK: Messages

  mutating func alive(_ message: Alive) {
    guard let ip = IPAddress(bytes: message.address.bytes) else { return }
    let address = NodeAddress(ip, message.port)
    let index = byName[message.node] ?? add(Entry(node: RemoteNode(name: message.node), address: address))
    guard entries[index].agent == nil, message.incarnation > entries[index].node.incarnation else { return }
    entries[index].node = RemoteNode(
      name: message.node, address: message.address, port: message.port, meta: message.meta, versions: message.versions)
    announce(index, incarnation: message.incarnation)
  }

  mutating func suspect(_ message: Accusation, _ now: GossipInstant) {
    guard let index = accused(by: message) else { return }
    if suspicions[index] == nil {
      let minimum = Suspicion.minimumTimeout(
        multiplier: settings.suspicionMultiplier, nodeCount: entries.count, probeInterval: settings.probeInterval)
      set(index, .suspect, incarnation: message.incarnation)
      suspicions[index] = Suspicion(
        from: message.from, confirmationsWanted: settings.suspicionMultiplier - 2, minimum: minimum,
        maximum: GoDuration(minimum.duration * settings.suspicionMaximumMultiplier), now: now, generation: 0)
    } else if suspicions[index]?.confirm(by: message.from) != true {
      return
    }
    broadcasts.append((.suspect(message), message.node))
  }

  mutating func dead(_ message: Accusation) {
    guard let index = accused(by: message) else { return }
    set(index, message.from == message.node ? .left : .dead, incarnation: message.incarnation)
    broadcasts.append((.dead(message), message.node))
  }

  /// The member that an accusation applies to; nil if the accusation is outdated or has been refuted.
  private mutating func accused(by message: Accusation) -> Int? {
    guard let index = byName[message.node], message.incarnation >= entries[index].node.incarnation,
      !entries[index].state.isGone
    else { return nil }
    guard entries[index].isRunning else { return index }
    refutations += 1
    announce(index, incarnation: message.incarnation + 1)
    return nil
  }

  /// Takes the member list of a push/pull.
  mutating func merge(_ nodes: [RemoteNode], by receiver: String, _ now: GossipInstant) {
    for node in nodes {
      switch NodeState(rawValue: node.state) {
      case .alive:
        alive(
          Alive(
            incarnation: node.incarnation, node: node.name, address: node.address, port: node.port, meta: node.meta,
            versions: node.versions))
      case .suspect, .dead: suspect(Accusation(incarnation: node.incarnation, node: node.name, from: receiver), now)
      case .left: dead(Accusation(incarnation: node.incarnation, node: node.name, from: node.name))
      case nil: break
      }
    }
  }

  /// Declares the members dead whose suspicion has lasted long enough.
  mutating func endSuspicions(by accuser: String, _ now: GossipInstant) {
    for (index, suspicion) in suspicions where suspicion.deadline <= now {
      let node = entries[index].node
      dead(Accusation(incarnation: node.incarnation, node: node.name, from: accuser))
    }
  }
}
