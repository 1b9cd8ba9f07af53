import Basics
import Synchronization

@testable import ProconsulRaft

/// Servers on a faulty network with a virtual clock: delivers messages, runs the servers' steps in random order, and checks the
/// safety of consensus. The simulations that use it add the clients.
struct SimulatedCluster<Machine: SimulatedMachine> {
  struct Layout {
    var founders = 3
    /// Servers that are running but not members at first.
    var spares = 2
    /// Disk faults besides lost unsynced writes.
    var faults = SimulatedDisk.Faults()
    var snapshots = SnapshotPolicy(threshold: 30, interval: .seconds(3), trailingEntries: 6)
    var settings = RaftSettings()
    /// The range of clock speeds, in 1/1000 of real time.
    var clockRates: ClosedRange<UInt64> = 900...1100
    /// By server number.
    var address: (Int) -> ServerAddress = { "s\($0):8300" }
  }

  let seed: UInt64
  let layout: Layout
  var random: SeededRandom
  var network: SimulatedNetwork
  let checker: SafetyChecker
  private(set) var servers: [SimulatedServer<Machine>]
  /// Servers that share the network, but that neither faults nor checks concern.
  var strangers: [SimulatedServer<Machine>] = []
  private let founders: RaftConfiguration
  private(set) var now = MonotonicInstant(nanoseconds: 1_000_000_000)
  private(set) var step = 0
  private(set) var snapshotsInstalled = 0
  /// What `damageDisks` has done.
  var damages: [String] = []
  private var tokens: [UInt64: Int] = [:]
  private var nextToken: UInt64 = 0

  /// - Parameter makeMachine: creates the state machine at each start of a server, from its name, id and clock.
  init(
    seed: UInt64, layout: Layout, checker: SafetyChecker,
    makeMachine: @escaping (String, ServerID, ServerClock) -> Machine
  ) {
    self.seed = seed
    self.layout = layout
    self.checker = checker
    random = SeededRandom(seed: seed)
    network = SimulatedNetwork(seed: seed ^ 0x9e7)
    let ids = (0..<layout.founders + layout.spares).map { "s\($0)" }
    founders = RaftConfiguration(
      servers: ids.prefix(layout.founders).enumerated().map { RaftServer(id: $1, address: layout.address($0)) })
    servers = ids.enumerated().map { offset, id in
      SimulatedServer(
        id: id, address: layout.address(offset),
        disk: SimulatedDisk(seed: seed &* 31 &+ UInt64(offset), faults: layout.faults), settings: layout.settings,
        snapshots: layout.snapshots, makeMachine: { makeMachine(id, $0, $1) })
    }
  }

  var fingerprint: [UInt64] {
    var random = self.random
    return [random.next(), now.nanoseconds] + servers.map { $0.disk.fingerprint }
  }

  func violation(_ what: String) -> Violation {
    Violation(seed: seed, step: step, what: ([what] + damages).joined(separator: "\n"))
  }

  var running: [SimulatedServer<Machine>] { servers.filter { $0.isRunning } }
  var everyone: [SimulatedServer<Machine>] { strangers.isEmpty ? servers : servers + strangers }
  var leaders: [SimulatedServer<Machine>] { servers.filter { $0.replica?.core.isLeader == true } }

  // MARK: One step

  /// Delivers one message, runs one step of a server, or advances the time.
  ///
  /// - Parameter limit: the time does not advance beyond this.
  mutating func advance(until limit: MonotonicInstant? = nil) throws {
    step += 1
    if let (message, exchange) = network.takeDue(now: now) {
      deliver(message, exchange)
    } else if !act() {
      // Nothing to do now: advance the time.
      var next = now + 50_000_000
      if let limit { next = min(next, limit) }
      if let delivery = network.nextDelivery { next = min(next, delivery) }
      for server in everyone { if let deadline = server.nextDeadline { next = min(next, deadline) } }
      now = max(now + 1, next)
    }
    try check()
  }

  private mutating func act() -> Bool {
    for server in everyone.shuffled(using: &random) where server.isRunning {
      guard server.pausedUntil <= now, server.act(now: now, random: &random) else { continue }
      route(server)
      return true
    }
    return false
  }

  /// Sends the output of a server.
  mutating func route(_ server: SimulatedServer<Machine>) {
    guard let header = server.replica?.header else { return }
    for output in server.takeOutputs() {
      switch output {
      case .request(let request, let to, let context):
        send(request, from: header, server, to: to, context)
      case .snapshot(let request, let reader, let to, let context):
        let (request, reader) = server.machine.toSend(request, reader, to: to.id)
        var content: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 4096)
        while let count = try? buffer.withUnsafeMutableBytes({ try reader.read(into: $0) }), count > 0 {
          content += buffer[0..<count]
        }
        send(.installSnapshot(request), content: content, from: header, server, to: to, context)
      case .reply(let token, let response):
        if let exchange = tokens.removeValue(forKey: token) {
          network.reply(response, to: exchange, by: server.id, now: now)
        }
        if case .installSnapshot(let response) = response, response.success { snapshotsInstalled += 1 }
      }
    }
  }

  /// To the server at the address that was tried.
  private mutating func send(
    _ request: RaftRequest, content: [UInt8]? = nil, from: RaftHeader, _ server: SimulatedServer<Machine>,
    to: RaftServer, _ context: RequestContext
  ) {
    let address = server.peers.address(of: to, told: server.machine.address(of: to.id)) ?? ""
    let there = everyone.first { $0.isRunning && $0.address == address }
    network.send(
      request, content: content, from: from, host: server.name, life: server.life, asked: to.id, at: address,
      to: there?.name, context: context, now: now)
  }

  private mutating func deliver(_ message: SimulatedNetwork.Message, _ exchange: SimulatedNetwork.Exchange) {
    guard let server = everyone.first(where: { $0.name == message.to }), server.isRunning else { return }
    if server.pausedUntil > now { return network.postpone(message, until: server.pausedUntil) }
    switch message.payload {
    case .request(let request, let from, let content):
      if server.machine.isElsewhere(from) {
        return network.reply(.error("alive at another address"), to: message.exchange, by: server.id, now: now)
      }
      server.peers.heard(from.id, at: from.address)
      nextToken += 1
      tokens[nextToken] = message.exchange
      let stored = server.machine.toStore(request, content.map { BytesContent($0.bytes, isCut: $0.isCut) })
      server.handle(.request(stored.request, from: from, token: nextToken, content: stored.content), now: now)
    case .response(let result):
      guard server.life == exchange.life else { return }
      if case .failure(.unreachable) = result {
        server.peers.missed(exchange.asked, at: exchange.address)
      } else {
        server.peers.found(exchange.asked, at: exchange.address)
      }
      server.handle(.response(result, from: exchange.asked, exchange.context), now: now)
    }
    route(server)
  }

  private mutating func check() throws {
    for server in servers {
      guard let replica = server.replica else { continue }
      if server.disk.isCrashed {
        server.stop()
        server.disk.losePower()
      } else if let failure = replica.failure {
        // The leader's snapshot was damaged between storing and restoring it.
        let isExcused = if case .stateMachine = failure { server.hasBeenDamaged } else { false }
        guard isExcused || failure.endsALife || (failure.isFailureOfDisk && layout.faults.mayEndServers) else {
          throw violation("\(server.id) failed: \(failure)")
        }
        kill(server)
      } else if replica.core.isLeader {
        checker.observe(replica.core)
      }
    }
    if let error = checker.state.withLock({ $0.errors.first }) { throw violation(error) }
  }

  // MARK: Starting and stopping servers

  mutating func startAll() throws { for position in servers.indices { try start(position) } }

  mutating func start(_ position: Int) throws {
    let server = servers[position]
    let bootstrap = founders.server(server.id) == nil || server.hasBeenDamaged ? nil : founders
    do throws(RaftError) {
      let clock = ServerClock(
        origin: now, base: UInt64.random(in: 1...1_000_000_000_000_000, using: &random),
        rate: UInt64.random(in: layout.clockRates, using: &random))
      try server.start(bootstrap: bootstrap, now: now, seed: random.next(), clock: clock, segmentBytes: 16 << 10)
    } catch {
      guard server.disk.isCrashed || error.isFailureOfDisk else {
        throw violation("\(server.id) does not start: \(error)")
      }
      kill(server)
    }
  }

  mutating func kill(_ server: SimulatedServer<Machine>) {
    server.stop()
    if server.disk.isCrashed || Bool.random(using: &random) {
      server.disk.losePower()
    } else {
      server.disk.killProcess()
    }
  }

  /// Reinstalls a stopped machine.
  mutating func reinstall(_ server: SimulatedServer<Machine>) {
    server.reinstall(on: SimulatedDisk(seed: random.next(), faults: layout.faults))
  }

  mutating func crash() {
    guard let server = running.randomElement(using: &random) else { return }
    if Int.random(in: 0..<3, using: &random) == 0 {
      // During a write, or during a later start.
      return server.disk.planCrash(afterOperations: Int.random(in: 0..<60, using: &random))
    }
    kill(server)
    if Bool.random(using: &random) {
      for other in running {
        other.handle(.connectionLost(server.id), now: now)
        route(other)
      }
    }
  }

  /// A short power failure of all machines.
  mutating func losePowerEverywhere() {
    for server in running {
      server.stop()
      server.disk.losePower()
    }
  }

  mutating func revive() throws {
    guard let position = servers.indices.filter({ !servers[$0].isRunning }).randomElement(using: &random) else {
      return
    }
    try start(position)
  }

  /// Partitions the network into two groups.
  ///
  /// - Parameter others: hosts other than servers.
  mutating func partition(_ others: [String] = []) {
    let hosts = servers.map { $0.name } + others
    let side = Set(hosts.filter { _ in Bool.random(using: &random) })
    network.cut = []
    for one in hosts {
      for other in hosts where one < other && side.contains(one) != side.contains(other) {
        network.cut.insert([one, other])
      }
    }
  }

  mutating func transfer(_ completion: @escaping @Sendable (Result<Void, RaftError>) -> Void) {
    guard let server = leaders.randomElement(using: &random) else { return }
    let target = Bool.random(using: &random) ? nil : servers.randomElement(using: &random)?.id
    server.handle(.transferLeadership(to: target, completion: completion), now: now)
    route(server)
  }

  /// As the repair of a follower whose state differs.
  mutating func replaceState() {
    guard let server = leaders.randomElement(using: &random), let follower = servers.randomElement(using: &random)
    else { return }
    server.handle(.replaceState(of: follower.id), now: now)
    route(server)
  }

  mutating func takeSnapshot() {
    guard let server = running.randomElement(using: &random) else { return }
    server.handle(.snapshot(completion: { _ in }), now: now)
    route(server)
  }

  mutating func changeMembership(_ completion: @escaping ProposalCompletion) {
    guard let leader = leaders.randomElement(using: &random), let other = servers.randomElement(using: &random),
      let configuration = leader.replica?.core.membership.latest
    else { return }
    let address = other.address
    let change: ConfigurationChange
    switch Int.random(in: 0..<4, using: &random) {
    case 0: change = .addNonVoter(id: other.id, address: address)
    case 1 where configuration.voters.count > 2: change = .removeServer(id: other.id)
    case 2 where configuration.voters.count > 2: change = .demoteVoter(id: other.id)
    default: change = .addVoter(id: other.id, address: address)
    }
    leader.handle(.change(change, expectedIndex: nil, completion: completion), now: now)
    route(leader)
  }

  /// Ends all faults.
  mutating func mend() {
    network.cut = []
    network.oneWay = []
    network.slow = [:]
    network.conditions = SimulatedNetwork.Conditions()
    for server in servers {
      server.disk.heal()
      server.pausedUntil = now
      server.diskBusyUntil = now
      server.consensusStalledUntil = now
      server.applyStalledUntil = now
    }
  }

  var summary: String {
    servers.map { server in
      guard let core = server.replica?.core else { return "\(server.id) is down" }
      return "\(server.id) \(core.role) term \(core.term) log \(core.log.baseIndex)-\(core.log.lastIndex) "
        + "commit \(core.commitIndex) \(core.lossSummary) "
        + "deadline \(Int64(core.nextDeadline?.nanoseconds ?? 0) - Int64(now.nanoseconds)) \(core.membership.latest)"
        + " \(core.leadership.map { "\($0)" } ?? "")"
    }.joined(separator: "\n")
  }
}
