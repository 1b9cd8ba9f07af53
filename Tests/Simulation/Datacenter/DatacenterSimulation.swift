import Basics
import Model
import NIOCore

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

/// The servers and clients of a datacenter in virtual time: consensus, log and snapshots on simulated disks, the state store,
/// sessions and blocking queries, with crashes, pauses, power failures and partitions. Checks at every step that consensus is
/// safe, that no blocking query misses a change, and that no session ends early. At the end, the clients' histories must be
/// linearizable, all servers must agree, and all pending work must complete.
final class DatacenterSimulation: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  struct Plan {
    var steps = 4000
    var founders = 3
    var spares = 0
    /// What the disks do besides losing unsynchronised writes.
    var disks = SimulatedDisk.Faults()
    /// Duration of the run in nanoseconds, instead of a number of steps.
    var duration: UInt64?
    /// With a duration: milliseconds between two faults.
    var calm: ClosedRange<UInt64> = 300...5000
    /// Delay between two requests of a client in nanoseconds.
    var pause: ClosedRange<UInt64> = 500_000...8_000_000
    /// The multiplier of the Raft timeouts.
    var raftMultiplier = 1
    /// The number of client agents, if the datacenter has gossip and the leader manages members.
    var agents: Int?
    /// Whether servers may restart with new addresses, including former ones of others.
    var moves = false
    /// Whether machines are reinstalled, one server at a time.
    var reinstalls = false
    /// Whether agents are copied, and the datacenter is recovered a second time on another machine.
    var hasStrangers = false
    /// Whether an operator restores earlier states, and that of another datacenter.
    var restores = false
    /// Whether another cluster is peered with this one.
    var isPeered = false
    /// Whether each two servers are a redundancy zone.
    var hasZones = false
    /// Whether there are ACLs, agents that register instances, and tenants that watch them.
    var hasTenants = false
    /// Whether a client writes keys with a TTL.
    var hasExpiringKeys = false
    /// Whether two teams work in namespaces, one of which is deleted again and again.
    var hasNamespaces = false
    /// A fault that the checkers have to notice.
    var lie: Lie?
  }

  enum Lie: String, CaseIterable {
    /// Consistent reads are answered by any server without verification.
    case unconfirmedReads
    /// Blocking queries miss changes.
    case queriesMissingChanges
    /// Sessions expire before their TTL.
    case shortSessions
    /// While one server is down, the leader removes another one.
    case carelessRemovals
    /// The leader's member updates are lost.
    case forgottenMembers
    /// The indexes of a restored archive are not considered, so that indexes are reused.
    case agelessArchives
    /// A leader answers until its own threads tell it that it is none.
    case leadersWithoutLease
    /// Servers report their last contact with the leader as of their last step.
    case frozenContact
    /// Client agents stay with their server as long as it runs.
    case loyalAgents
    /// The peer keeps some of its services to itself.
    case partialExports
    /// Pages of changes lack their last one.
    case incompleteChanges
    /// Keys get a shorter TTL than their writer asks for.
    case shortTTLs
    /// The leader logs the writes of agents whatever their epoch.
    case unfencedWrites
    /// The leader does not look at the token of a write.
    case uncheckedWrites
    /// Subscribers miss events.
    case lostEvents
    /// Those who watch a service do not say which permissions their result was filtered by.
    case forgottenAccessIndex
    /// Servers do not filter what they send to the cache.
    case unfilteredResults
    /// The cache's streams start anew at each server, however far behind it is.
    case forgetfulStreams
    /// The cache's blocking queries wait for an index that never comes.
    case sleepingQueries
    /// Some calls of the cache get neither a response nor an error.
    case lostCalls
    /// The cache is told a longer `max-age` than its reader wants.
    case generousMaxAge
    /// The cache is told a longer `stale-if-error` than its reader wants.
    case generousStaleIfError
    /// Servers have no cluster ID.
    case namelessClusters
    /// The copy of an agent gets no answer from the original.
    case trustedCopies
    /// Two zones are given the same name.
    case mergedZones
    /// Some writes of a team go into the namespace of the other.
    case misplacedWrites
    /// A namespace gets a larger budget than its operator asked for.
    case generousBudgets
  }

  typealias Server = SimulatedServer<SimulatedNode>

  let clock = VirtualClock()
  let oversight = Oversight()
  let plan: Plan
  let registers = RegisterBook(count: 4)
  let locks = LockBook()
  private(set) var clients: [any SimulatedClient] = []
  private(set) var watchers: [WatchingClient] = []
  let wallClocks: [SimulatedWallClock]
  /// False once a wall clock was set.
  var wallClocksAgree = true
  /// Every committed state, for the checkers of tenants and of keys with a TTL.
  let timeline: Timeline
  var pool: SimulatedPool?
  private(set) var peer: SimulatedPeer?
  private(set) var cachingAgent: CachingAgent?
  private(set) var changeReader: ChangeReader
  let roamer = RoamingAgent()
  let judge = ElectorateJudge()
  /// Client agents, and until when stopped ones stay down.
  let agents: [String]
  let places: Places
  var pausedAgents: [String: UInt64] = [:]
  var cluster: SimulatedCluster<SimulatedNode>
  var agenda: [(at: UInt64, number: Int, action: () -> Void)] = []
  var scheduled = 0
  /// Responses of servers that are not delivered yet.
  var answers: [() -> Void] = []
  var sessionCount: UInt64 = 0
  var isLoadOver = false
  /// Requests without a recorded outcome.
  var openCount = 0
  var answered = 0
  var silent = 0
  /// Number of restarts with a new address.
  private(set) var moved = 0
  /// Number of reinstalled machines.
  var reinstalled = 0
  var copies = 0
  var recoveries = 0
  /// The operator's archives and restores.
  var archives: [Archive] = []
  var restorations: [Restoration] = []

  init(seed: UInt64, plan: Plan) {
    self.plan = plan
    changeReader = ChangeReader(seed: seed, losesChanges: plan.lie == .incompleteChanges)
    agents = (0..<(plan.agents ?? 0)).map { "c\($0)" }
    let places = Places()
    self.places = places
    var layout = SimulatedCluster<SimulatedNode>.Layout()
    layout.founders = plan.founders
    layout.spares = plan.spares
    layout.faults = plan.disks
    layout.settings = .scaled(multiplier: plan.raftMultiplier)
    let hasPool = plan.agents != nil
    if hasPool { layout.address = SimulatedPool.serverAddress }
    let (clock, oversight) = (clock, oversight)
    clock.set(1_000_000_000)
    let wallClocks = (0..<plan.founders + plan.spares).map { _ in SimulatedWallClock(clock) }
    self.wallClocks = wallClocks
    timeline = Timeline(oversight)
    cluster = SimulatedCluster(seed: seed, layout: layout, checker: oversight.checker) { name, id, local in
      SimulatedNode(
        id, member: hasPool ? SimulatedPool.member(name, id: id, number: places.number(of: name)) : nil, plan: plan,
        clock: clock, local: local, wallClock: wallClocks[Places.ownNumber(of: name)], oversight: oversight)
    }
    for number in 0..<4 { clients.append(RegisterClient(number: number, book: registers)) }
    for number in 4..<6 { clients.append(LockClient(number: number, book: locks)) }
    watchers = [
      WatchingClient(number: 6, key: "register/0"), WatchingClient(number: 7, key: "register/1"),
      WatchingClient(number: 8, key: LockBook.counter),
    ]
    clients += watchers as [any SimulatedClient]
    if plan.isPeered {
      let peer = SimulatedPeer(number: clients.count, self)
      self.peer = peer
      clients.append(peer)
    }
    if plan.hasExpiringKeys { clients.append(ExpiringKeyClient(number: clients.count, self)) }
    if plan.hasTenants {
      let agent = CachingAgent(number: clients.count, self)
      cachingAgent = agent
      clients += tenantClients(from: clients.count, agent)
    }
    if plan.hasNamespaces { clients += teamClients(from: clients.count) }
    if hasPool {
      pool = SimulatedPool(servers: cluster.servers.map(\.name), clients: agents, carriage: self, seed: seed ^ 0x5e4f)
    }
  }

  var random: SeededRandom {
    get { cluster.random }
    set { cluster.random = newValue }
  }

  /// Equal for identical runs.
  var fingerprint: [UInt64] {
    cluster.fingerprint + [UInt64(answered), UInt64(silent)] + (cachingAgent?.fingerprint ?? [])
  }

  func report(_ error: String) { oversight.checker.report(error) }

  // MARK: The run

  func run() throws {
    defer {
      peer?.stop()
      cachingAgent?.stop()
    }
    cluster.network.conditions = anyConditions()
    for position in cluster.servers.indices { try start(position) }
    for client in clients { resume(client) }
    for agent in agents { startAgent(agent) }
    probeServers()
    if plan.hasZones { announceZones() }
    if let duration = plan.duration {
      var next = clock.now
      while clock.now < duration {
        try step()
        guard clock.now >= next else { continue }
        next = clock.now + UInt64.random(in: plan.calm, using: &random) * 1_000_000
        if pool != nil {
          try disturbAgents()
        } else if plan.hasTenants || plan.hasNamespaces {
          try disturb()
        } else {
          disturbServers()
        }
      }
    } else {
      while cluster.step < plan.steps {
        try step()
        if Int.random(in: 0..<90, using: &random) == 0 { try disturb() }
      }
    }
    removeStrangers()
    try mend()
    if pool != nil {
      if plan.hasZones { try checkZones() } else { try checkMembers() }
      try mend()
    }
    try checkClients()
  }

  func step() throws {
    try cluster.advance(until: agenda.first.map { MonotonicInstant(nanoseconds: $0.at) })
    let isLater = clock.now != cluster.now.nanoseconds
    clock.set(cluster.now.nanoseconds)
    takeAnswers()
    endAgents()
    if cluster.step % 64 == 0 { changeReader.turn(cluster.running, oversight) }
    if plan.hasTenants || plan.hasExpiringKeys || plan.hasNamespaces { timeline.advance() }
    peer?.advance(to: clock.now)
    while let next = agenda.first, next.at <= clock.now {
      agenda.removeFirst()
      next.action()
    }
    checkStrangers()
    for server in cluster.everyone where server.isRunning && server.pausedUntil <= cluster.now {
      announceCluster(of: server)
      if isLater { server.machine.advance() }
      if isLater, !cluster.strangers.contains(where: { $0 === server }) { checkFreshness(server) }
      if let index = server.replica?.core.lag.firstCaughtUpIndex, index <= server.machine.lastIndex {
        server.machine.answersStaleReads = true
      }
      server.machine.checkWatches()
      changeMembers(server)
      guard !server.machine.proposals.isEmpty else { continue }
      for proposal in server.machine.takeProposals() {
        server.propose([proposal.command], now: cluster.now, completion: proposal.completion)
      }
      cluster.route(server)
    }
  }

  /// Carries out a server's membership changes.
  private func changeMembers(_ server: Server) {
    guard let consensus = server.machine.consensus else { return }
    if plan.lie == .carelessRemovals, server.machine.leadership.isLeading, Int.random(in: 0..<50, using: &random) == 0,
      let id = judge.indispensable(consensus.currentStatus, ownID: server.id, lease: server.settings.leaderLeaseTimeout)
    {
      consensus.change(.removeServer(id: id)) { _ in }
    }
    for input in consensus.takeInputs() {
      server.handle(input, now: cluster.now)
      cluster.route(server)
    }
    let requests = consensus.takeRequests()
    guard !requests.isEmpty else { return }
    for request in requests {
      if let objection = judge.objection(
        to: request.change, by: consensus.currentStatus, ownID: server.id, lease: server.settings.leaderLeaseTimeout)
      {
        report(objection)
      }
      let isAnswered: @Sendable (Result<Applied, RaftError>) -> Void = { [judge, id = server.id] result in
        judge.settled(request.change, by: id)
        request.completion(result)
      }
      server.handle(.change(request.change, expectedIndex: nil, completion: isAnswered), now: cluster.now)
    }
    cluster.route(server)
  }

  private func takeAnswers() {
    while !answers.isEmpty {
      let carried = answers
      answers = []
      for answer in carried { answer() }
    }
  }

  func start(_ position: Int) throws {
    let server = cluster.servers[position]
    let wallClock = wallClocks[position]
    server.wallClock = { wallClock.now }
    if plan.moves, server.life > 0 { move(server) }
    try cluster.start(position)
    guard server.isRunning else { return }
    for place in 0..<4 { server.machine.watch("register/\(place)") }
    server.machine.watch(LockBook.counter)
    connectCatchUp(of: server.machine)
    judge.returned(server.id)
    guard pool != nil, let replica = server.replica else { return }
    server.machine.start(SimulatedConsensus(replica, id: server.id), losesMemberChanges: plan.lie == .forgottenMembers)
    announceCluster(of: server)
    pool?.start(server.name, table: server.machine.members, place: places.number(of: server.name))
  }

  /// Picks a server's address for the next start: often the same, otherwise a free one, possibly used before.
  private func move(_ server: Server) {
    let taken = Set(cluster.running.map { places.number(of: $0.name) })
    guard taken.contains(places.number(of: server.name)) || Int.random(in: 0..<3, using: &random) > 0 else { return }
    let servers = cluster.servers.count
    let free = (Array(0..<servers) + Array(20..<20 + servers)).filter { !taken.contains($0) }
    guard let place = free.randomElement(using: &random) else { return }
    if place != places.number(of: server.name) { moved += 1 }
    places.put(server.name, at: place)
    server.address = SimulatedPool.serverAddress(place)
  }
}

/// The servers by address number.
final class Places: @unchecked Sendable {
  // Sendable: a simulation has one thread.
  private var numbers: [String: Int] = [:]

  /// By default, a server has the address with its own number.
  func number(of server: String) -> Int { numbers[server] ?? Self.ownNumber(of: server) }
  static func ownNumber(of server: String) -> Int { Int(server.dropFirst()) ?? 0 }
  func put(_ server: String, at number: Int) { numbers[server] = number }
}
