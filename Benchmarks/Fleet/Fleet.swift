import Basics
import Glibc
import Model
import NIOCore
import NIOPosix
import ProconsulBaseSubjects
import ProconsulLocalAgent

/// All simulated agents. Its methods run on the main thread, and block it.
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
  private let running = RunningAgents()
  /// The version of its instances that each agent has registered last.
  private var versions: [Int]
  private var changing: [RepeatedTask] = []

  init(_ settings: FleetSettings) throws {
    self.settings = settings
    let layout = try Layout(agentCount: settings.tokens.count, prefix: settings.prefix)
    self.layout = layout
    let threads = (layout.agentCount + Self.agentsPerLoop - 1) / Self.agentsPerLoop
    loops = Array(MultiThreadedEventLoopGroup(numberOfThreads: threads).makeIterator())
    environment = try AgentEnvironment(settings, layout)
    versions = Array(repeating: 0, count: layout.agentCount)
    // As in a real agent, gossip has a loop of its own, so that other work does not delay acks.
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    gossipLoop = loop
    gossip = try loop.flatSubmit { [running] in
      FleetGossip.start(settings, layout, on: loop) { news in
        for agent in running.all { agent.heard(news) }
      }
    }.wait()
    compareRegularly()
  }

  // MARK: Starting and killing

  /// Starts agents as fast as this process can: the next one when the event loops have caught up with their work.
  func start() throws {
    let version = (versions.max() ?? 0) + 1
    var starting: [SimulatedAgent] = []
    for number in 0..<layout.agentCount where running[number] == nil {
      try wait("agents to finish their start") {
        if starting.count >= settings.startingMax { starting.removeAll { $0.isSynced } }
        return starting.count < settings.startingMax
      }
      let loop = loops[number % loops.count]
      let agent = try SimulatedAgent(number, version: version, environment, on: loop)
      versions[number] = version
      running[number] = agent
      starting.append(agent)
      gossipLoop.execute { [gossip] in gossip.value.start(number) { agent.joined(servers: $0) } }
      for loop in [loop, gossipLoop] { try loop.submit {}.wait() }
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
  private func compareRegularly() {
    let count = layout.agentCount
    let interval = GoDuration.minutes(Int(SyncSchedule.scale(clusterSize: count)))
    let pause = TimeAmount.nanoseconds(interval.nanoseconds / Int64(count))
    loops[0].scheduleRepeatedTask(initialDelay: pause, delay: pause) { [running] _ in
      if let agent = running[.random(in: 0..<count)], agent.isSynced { agent.compareSoon() }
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

  /// Twenty changes a second in services with ten watchers, and one in the service that all agents watch.
  func beginChanges() {
    let common = Layout.commonService...Layout.commonService
    for (services, pause) in [(layout.watchedServices, TimeAmount.milliseconds(50)), (common, .seconds(1))] {
      // The gossip loop is nearly idle, so the rate does not fall when the agents are busy.
      let task = gossipLoop.scheduleRepeatedTask(initialDelay: .zero, delay: pause) { [layout, running] _ in
        let service = Int.random(in: services)
        let watchers = layout.watchers(ofService: service).filter { running[$0] != nil }
        let host = layout.hosts(ofService: service).compactMap { running[$0] }.randomElement()
        host?.changeCheck(ofService: service, watchers: watchers)
      }
      changing.append(task)
    }
  }

  func endChanges() -> Figures {
    for task in changing { task.cancel() }
    changing = []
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
