import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulChecks
import ProconsulGossip
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRPC
import Synchronization

/// A client agent without listeners, files, a cache and a member list. Its registrations, anti-entropy, connections, failover and streams
/// are the code of a real one.
final class SimulatedAgent: Sendable {
  /// The defaults of `sync_coordinate_interval_min` in seconds, and of `sync_coordinate_rate_target`.
  private static let coordinatePauseMinimum = 15.0
  private static let coordinatesPerSecond = 64.0

  private let number: Int
  private let environment: AgentEnvironment
  private let loop: any EventLoop
  private let token: String
  private let backend: ClusterBackend
  private let streams: HealthStreams?
  private let local: LocalAgent
  let watches: [ServiceWatch]
  private let isKilled = Atomic(false)

  /// - Parameter version: a tag of its instances.
  init(_ number: Int, version: Int, _ environment: AgentEnvironment, _ events: EventDecoder, on loop: any EventLoop)
    throws
  {
    let layout = environment.layout
    let datacenter = FleetSettings.datacenter
    self.number = number
    self.environment = environment
    self.loop = loop
    let token = environment.tokens[number]
    self.token = token

    let calls = environment.callSettings(ofAgent: number)
    let servers = ServerList()
    servers.includesConsul = environment.settings.isConsul
    let client = RPCClient(group: loop, settings: calls, logger: environment.logger)
    let backend = ClusterBackend(datacenter: datacenter, servers: servers, client: client)
    let standbyDelay = environment.settings.hasStandby ? HealthStreams.usualStandbyDelay : .hours(24)...(.hours(24))
    let streams =
      environment.settings.streams
      ? HealthStreams(backend, events: events, standbyDelay: standbyDelay) : nil
    self.backend = backend
    self.streams = streams
    watches = layout.services(watchedBy: number).map { service in
      ServiceWatch(
        service, named: layout.name(ofService: service), backend, streams,
        in: environment.scope, token: token, on: loop
      ) { [changes = environment.changes] in changes.received($0, ofService: service, by: number) }
    }

    var node = LocalNode(name: layout.name(ofAgent: number), address: layout.address(ofAgent: number))
    node.id = layout.nodeID(ofAgent: number)
    node.taggedAddresses = [
      "lan": node.address, "lan_ipv4": node.address, "wan": node.address, "wan_ipv4": node.address,
    ]
    node.meta = ["consul-network-segment": "", "consul-version": Release.version]
    var settings = LocalAgentSettings(node: node)
    settings.tokens.user = token
    settings.hasTenancy = !environment.scope.isDefault
    settings.scope = environment.scope
    settings.clusterSize = { [environment] in environment.datacenterSize }
    local = LocalAgent(settings, backend: backend, on: loop, logger: environment.logger) { [node] aliases in
      CheckEnvironment(eventLoopGroup: loop, nodeName: node.name, aliases: aliases, logger: environment.logger)
    }
    let instances = layout.services(ofAgent: number).map { Self.instance(ofService: $0, version: version, layout) }
    try local.load(services: instances, checks: [])
  }

  private static func instance(ofService service: Int, version: Int, _ layout: Layout) -> ServiceDefinition {
    var check = CheckType()
    check.options.ttl = .hours(24)
    check.status = CheckStatus.passing.rawValue
    var definition = ServiceDefinition()
    definition.name = layout.name(ofService: service)
    definition.tags = ["http", layout.tag(ofVersion: version)]
    definition.meta = ["team": "platform"]
    definition.port = 20_000 + service % 10_000
    definition.checks = [check]
    return definition
  }

  // MARK: Life

  /// Gossip has found the servers.
  ///
  /// - Parameter servers: their RPC addresses.
  func joined(servers: [String]) {
    backend.servers.update(servers)
    loop.execute { [self] in
      guard !isKilled.load(ordering: .relaxed) else { return }
      local.start()
      backend.startMonitoring(on: loop)
      backend.startRebalancing(on: loop) { [environment] in environment.datacenterSize }
      for watch in watches { watch.start() }
      // Anywhere in the first period, which gives the rate of a fleet that has been running for long.
      sendCoordinate(afterPeriods: .random(in: 0...1.25))
    }
  }

  func heard(_ news: ServerNews) {
    if case .servers(let addresses) = news { backend.servers.update(addresses) }
    compareSoon()
  }

  /// Its connections close, and it says nothing to anybody. Not for an event loop.
  func kill() {
    isKilled.store(true, ordering: .relaxed)
    local.stop()
    for watch in watches { watch.cancel() }
    streams?.shutdown()
    backend.client.shutdown()
  }

  // MARK: Work

  var isSynced: Bool { local.isSynced }
  var syncCounters: SyncCounters { local.syncCounters }

  func compareSoon() { local.serversAvailable() }

  /// Turns the check of an instance from passing to warning or back, unless its last change is still on its way.
  func changeCheck(ofService service: Int, watchers: [Int]) {
    let id = environment.layout.checkID(ofService: service)
    guard let check = local.check(id),
      let output = environment.changes.begin(service: service, node: check.node, watchers: watchers)
    else { return }
    let status = check.status == CheckStatus.passing.rawValue ? CheckStatus.warning : .passing
    // If it failed, the change would be reported as lost.
    try? local.updateTTL(check: id, status: status.rawValue, output: output)
  }

  private func sendCoordinate(afterPeriods periods: Double) {
    let period = max(Self.coordinatePauseMinimum, Double(environment.datacenterSize) / Self.coordinatesPerSecond)
    loop.scheduleTask(in: .milliseconds(Int64(1000 * period * periods))) { [weak self] in
      guard let self, !isKilled.load(ordering: .relaxed) else { return }
      var update = NodeCoordinate()
      update.node = environment.layout.name(ofAgent: number)
      update.coord = CoordinateEstimator().coordinate
      backend.write(
        CoordinateUpdate(update), in: environment.scope, datacenter: backend.datacenter, token: token, on: loop
      ) {
        _ in
      }
      sendCoordinate(afterPeriods: .random(in: 1...1.5))
    }
  }
}
