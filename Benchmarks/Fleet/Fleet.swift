import Basics
import Glibc
import Model
import NIOCore
import NIOPosix
import ProconsulRPC
import ProconsulBaseSubjects
import ProconsulLocalAgent

/// The simulated agents of a partition. Its methods run on the main thread, and block it.
final class Fleet {
  /// NIO searches all timers of a loop to cancel one, which every call does, and an agent has some twenty.
  private static let agentsPerLoop = 500
  private static let pollMicroseconds: UInt32 = 20_000
  /// How long a change may take before it counts as lost.
  private static let changeTimeout = GoDuration.seconds(60)

  private let settings: FleetSettings
  private let layout: Layout
  private let environment: AgentEnvironment
  private let gossip: NIOLoopBound<FleetGossip>
  private let gossipLoop: any EventLoop
  private let loops: [any EventLoop]
  /// One for each loop. Real agents would all decode a change at the same time, each on its own machine.
  private let decoders: [EventDecoder]
  private let running = RunningAgents()
  /// The version of its instances that each agent has registered last.
  private var versions: [Int]
  private var changing: [RepeatedTask] = []

  /// One for each partition.
  static func all(_ settings: FleetSettings) throws -> [Fleet] {
    let threads = (settings.agentCount + agentsPerLoop - 1) / agentsPerLoop
    let loops = Array(MultiThreadedEventLoopGroup(numberOfThreads: threads).makeIterator())
    // As in a real agent, gossip has a loop of its own, so that other work does not delay acks.
    let gossipLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    var offset = 0
    return try settings.pools.map { pool in
      let layout = try Layout(agentCount: pool.tokens.count, after: offset, prefix: settings.prefix)
      offset += layout.agentCount
      return try Fleet(
        AgentEnvironment(settings, pool, layout), key: pool.gossipKey, loops: loops, gossipLoop: gossipLoop)
    }
  }

  private init(_ environment: AgentEnvironment, key: String, loops: [any EventLoop], gossipLoop: any EventLoop) throws {
    self.environment = environment
    self.loops = loops
    decoders = loops.map { _ in EventDecoder() }
    self.gossipLoop = gossipLoop
    settings = environment.settings
    layout = environment.layout
    versions = Array(repeating: 0, count: layout.agentCount)
    let key = environment.scope.isDefault ? key : try environment.fetchGossipKey(on: gossipLoop)
    gossip = try gossipLoop.flatSubmit { [running] in
      FleetGossip.start(environment, key: key, on: gossipLoop) { news in
        for agent in running.all { agent.heard(news) }
      }
    }.wait()
    Self.compareRegularly(running, environment, on: loops[0])
  }

  // MARK: Starting and killing

  /// Starts agents as fast as this process can: the next one when the event loops have caught up with their work.
  ///
  /// - Parameter starting: the agents of all partitions that may not have synced yet.
  func start(atATime limit: Int, beside starting: inout [SimulatedAgent]) throws {
    let version = (versions.max() ?? 0) + 1
    for number in 0..<layout.agentCount where running[number] == nil {
      try wait("agents to finish their start") {
        if starting.count >= limit { starting.removeAll { $0.isSynced } }
        return starting.count < limit
      }
      let loop = loops[number % loops.count]
      let agent = try SimulatedAgent(number, version: version, environment, decoders[number % loops.count], on: loop)
      versions[number] = version
      running[number] = agent
      starting.append(agent)
      gossipLoop.execute { [gossip] in gossip.value.start(number) { agent.joined(servers: $0) } }
      let pause = loop.scheduleTask(in: TimeAmount(settings.startPause.duration)) {}
      try gossipLoop.submit {}.wait()
      try pause.futureResult.wait()
    }
  }

  func kill(_ count: Int) throws {
    let numbers = (0..<layout.agentCount).suffix(max(count, 0))
    try gossipLoop.submit { [gossip] in for number in numbers { gossip.value.kill(number) } }.wait()
    environment.changes.forget(agents: numbers)
    for number in numbers {
      running[number]?.kill()
      running[number] = nil
    }
  }

  /// Agents compare everything with the catalog every few minutes, and first do so later than a run lasts. This causes the
  /// comparisons at the rate of a fleet that has been running for long.
  private static func compareRegularly(
    _ running: RunningAgents, _ environment: AgentEnvironment, on loop: any EventLoop
  ) {
    let count = environment.layout.agentCount
    let interval = GoDuration.minutes(Int(SyncSchedule.scale(clusterSize: environment.datacenterSize)))
    loop.scheduleTask(in: .nanoseconds(interval.nanoseconds / Int64(count))) {
      if let agent = running[.random(in: 0..<count)], agent.isSynced { agent.compareSoon() }
      compareRegularly(running, environment, on: loop)
    }
  }

  // MARK: Waiting

  func awaitSync() throws { try wait("agents to sync", for: running.all) { $0.isSynced } }

  func awaitWatches() throws {
    try wait("watches to be current", for: running.all) { agent in
      agent.watches.allSatisfy { isCurrent($0.instances, ofService: $0.service) }
    }
  }

  /// Whether all instances are there in their latest version, and exactly those on killed agents are critical.
  private func isCurrent(_ instances: [ServiceInstance], ofService service: Int) -> Bool {
    layout.hosts(ofService: service).allSatisfy { host in
      let name = layout.name(ofAgent: host)
      guard let instance = instances.first(where: { $0.node.value.node == name }) else { return false }
      let status = running[host] == nil ? CheckStatus.critical : .passing
      return instance.service.value.tags.contains(layout.tag(ofVersion: versions[host]))
        && instance.checks.contains { $0.value.checkID == CheckID.serfHealth && $0.value.status == status.rawValue }
    }
  }

  /// Looks at one agent at a time, so that waiting takes no noticeable CPU time.
  private func wait(_ what: String, for agents: [SimulatedAgent], _ isDone: (SimulatedAgent) -> Bool) throws {
    var rest = agents[...]
    do {
      try wait(what) {
        rest = rest.drop(while: isDone)
        return rest.isEmpty
      }
    } catch {
      throw FleetError("\(error): \(rest.count { !isDone($0) }) of \(agents.count) agents are behind")
    }
  }

  private func wait(_ what: String, timeout: GoDuration? = nil, until condition: () -> Bool) throws(FleetError) {
    let timeout = timeout ?? settings.timeout
    let deadline = NIODeadline.now() + .nanoseconds(timeout.nanoseconds)
    while !condition() {
      guard .now() < deadline else { throw FleetError("waited \(timeout) for \(what)") }
      usleep(Self.pollMicroseconds)
    }
  }

  // MARK: Changes

  /// Twenty changes a second in services with ten watchers, over all partitions, and one in the service that all agents of this
  /// partition watch.
  func beginChanges() {
    var schedule = [(layout.watchedServices, TimeAmount.milliseconds(50 * Int64(settings.pools.count)))]
    if settings.changesCommonService { schedule.append((Layout.commonService...Layout.commonService, .seconds(1))) }
    for (services, pause) in schedule {
      // The gossip loop is nearly idle, so the rate does not fall when the agents are busy.
      let task = gossipLoop.scheduleRepeatedTask(
        initialDelay: .nanoseconds(.random(in: 0..<pause.nanoseconds)), delay: pause
      ) { [layout, running] _ in
        let service = Int.random(in: services)
        let watchers = layout.watchers(ofService: service).filter { running[$0] != nil }
        let host = layout.hosts(ofService: service).compactMap { running[$0] }.randomElement()
        host?.changeCheck(ofService: service, watchers: watchers)
      }
      changing.append(task)
    }
  }

  func endChanges() {
    for task in changing { task.cancel() }
    changing = []
  }

  func awaitChanges() -> Figures {
    try? gossipLoop.submit {}.wait()
    // Those that remain are reported as lost.
    try? wait("changes to arrive", timeout: Self.changeTimeout) { environment.changes.isSettled }
    return environment.changes.takeFigures()
  }

  func counters() throws -> Figures {
    var figures = try gossipLoop.submit { [gossip] in gossip.value.counters }.wait()
    let syncs = running.all.map(\.syncCounters)
    figures["comparisons"] = Double(syncs.map(\.comparisons).reduce(0, +))
    figures["writes"] = Double(syncs.map(\.writes).reduce(0, +))
    figures["failed_syncs"] = Double(syncs.map { $0.failures + $0.denials + $0.refusals }.reduce(0, +))
    return figures
  }
}
