import Model

@testable import ProconsulBaseSubjects
@testable import ProconsulGossip
@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

// The agents of the datacenter, servers and clients: they join, crash and leave, and the leader updates the catalog and the
// Raft configuration accordingly.
extension DatacenterSimulation: GossipCarriage {
  var now: UInt64 { clock.now }

  func datagram(from: String, to: String) -> [UInt64] { cluster.network.datagram(from: from, to: to) }

  func reaches(from: String, to: String) -> Bool { !cluster.network.isCut(from: from, to: to) }

  func pause(of name: String) -> UInt64? {
    let until = cluster.servers.first { $0.name == name }?.pausedUntil.nanoseconds ?? pausedAgents[name] ?? 0
    return until > clock.now ? until : nil
  }

  func anySeed() -> UInt64 { random.next() }

  // MARK: Events

  func disturbAgents() throws {
    let agent = agents.randomElement(using: &random)
    switch Int.random(in: 0..<100, using: &random) {
    case 0..<12 where plan.hasZones: disturbZone()
    case 0..<6 where plan.hasStrangers: try recoverAgain()
    case 56..<90 where plan.hasStrangers: try copyMachine()
    case 0..<40: try disturb()
    case 40..<44 where plan.reinstalls: try reinstallServer()
    case 40..<50:
      // Permanently, until it is started again.
      if let server = cluster.running.randomElement(using: &random) { cluster.kill(server) }
    case 50..<56: leaveOne()
    case 56..<60 where plan.reinstalls: if let agent { reinstallAgent(agent) }
    case 56..<68: if let agent { pool?.stop(agent) }
    case 68..<80: if let agent, pool?.host(agent)?.isUp == false { startAgent(agent) }
    case 80..<90: if let agent { leave(agent) }
    default:
      if let agent { pausedAgents[agent] = clock.now + UInt64.random(in: 1...20, using: &random) * 1_000_000_000 }
    }
  }

  func startAgent(_ name: String) {
    pausedAgents[name] = nil
    pool?.start(name, table: nil)
  }

  /// A client agent leaves and stops.
  func leave(_ agent: String) {
    pool?.leave(agent) { [self] in pool?.stop(agent) }
  }

  /// A server leaves gracefully, without other faults: it transfers leadership, leaves the pool and stops.
  private func leaveOne() {
    guard cluster.servers.allSatisfy({ $0.isRunning }), judge.departing.isEmpty,
      let server = cluster.servers.randomElement(using: &random)
    else { return }
    judge.departing.insert(server.id)
    let life = server.life
    if server.replica?.core.isLeader == true {
      server.handle(.transferLeadership(to: nil, completion: { _ in }), now: cluster.now)
      cluster.route(server)
    }
    later(1_000_000_000) { [self] in
      guard server.isRunning, server.life == life else { return }
      pool?.leave(server.name) { [self] in
        later(5_000_000_000) { if server.life == life, server.isRunning { server.closeInOrder() } }
      }
    }
  }

  /// Stops the agents of stopped servers.
  func endAgents() {
    guard let pool else { return }
    for server in cluster.servers where !server.isRunning { pool.stop(server.name) }
  }

  // MARK: Final checks

  /// First all agents are alive: each server votes, and the catalog is complete. Then a minority of servers fails, one agent
  /// crashes and one leaves: the failed servers are removed and the catalog is updated. Then all return.
  func checkMembers() throws {
    for agent in agents { startAgent(agent) }
    let servers = Set(cluster.servers.map(\.name))
    try wait("all servers vote and the catalog shows all agents") { self.agrees(servers: servers, critical: []) }
    if plan.reinstalls { try checkReinstalled { self.agrees(servers: servers, critical: []) } }

    let count = Int.random(in: 1...max(1, (servers.count - 1) / 2), using: &random)
    let dead = Set(cluster.servers.map(\.name).shuffled(using: &random).prefix(count))
    for server in cluster.servers where dead.contains(server.name) { cluster.kill(server) }
    let crashed = agents.first.map { [$0] } ?? []
    for agent in crashed { pool?.stop(agent) }
    if let leaving = agents.dropFirst().first { leave(leaving) }
    try wait("dead servers are taken out and the catalog shows who is left", dead: dead) {
      self.agrees(servers: servers.subtracting(dead), critical: Set(crashed))
    }

    for agent in agents where pool?.host(agent)?.isUp == false { startAgent(agent) }
    try wait("servers that return vote again") { self.agrees(servers: servers, critical: []) }
  }

  /// - Parameter dead: servers that stay down; others that stop after a leave are restarted.
  func wait(_ what: String, dead: Set<String> = [], until isDone: () -> Bool) throws {
    let deadline = clock.now + 600_000_000_000
    let stepsMax = cluster.step + 3_000_000
    while !isDone() {
      guard clock.now < deadline, cluster.step < stepsMax else {
        throw cluster.violation("condition not reached: \(what)\n\(membership)\n\(cluster.summary)")
      }
      for (position, server) in cluster.servers.enumerated() where !server.isRunning && !dead.contains(server.name) {
        try start(position)
      }
      // The compared values change slowly.
      for _ in 0..<200 { try step() }
    }
  }

  /// - Parameter servers: the live servers by name.
  private func agrees(servers: Set<String>, critical: Set<String>) -> Bool {
    guard let pool, let leader = cluster.leaders.first, leader.machine.leadership.isLeading,
      let configuration = leader.replica?.core.membership.latest
    else { return false }
    let present = cluster.servers.filter { servers.contains($0.name) }
    let votes = configuration.servers.count == servers.count && present.allSatisfy { configuration.isVoter($0.id) }
    let isListed = present.allSatisfy { configuration.server($0.id)?.address == $0.address }
    let alive = servers.union(agents.filter { pool.host($0)?.isUp == true })
    var expected = Dictionary(uniqueKeysWithValues: alive.map { ($0, CheckStatus.passing.rawValue) })
    for name in critical { expected[name] = CheckStatus.critical.rawValue }
    let state = leader.machine.store.current
    let isServed = servers.allSatisfy { name in
      state.nodeServices(name).value?.services.contains { $0.value.id == "consul" } == true
    }
    let isCurrent = alive.allSatisfy { name in
      guard let node = state.node(named: name)?.value, let host = pool.host(name) else { return false }
      return node.id == host.nodeID && node.address == host.address.ip.description
    }
    return votes && isListed && isServed && isCurrent && Self.catalog(state) == expected
      && alive.allSatisfy { one in
        alive.allSatisfy { pool.host(one)?.status(of: $0) == .alive }
      }
  }

  /// The members in the catalog, with the status of their serfHealth check.
  private static func catalog(_ state: StateSnapshot) -> [String: String] {
    var nodes: [String: String] = [:]
    for row in state.checks(state: "any").value where row.value.checkID == CheckID.serfHealth {
      nodes[row.value.node] = row.value.status
    }
    return nodes
  }

  private var membership: String {
    let catalog = cluster.leaders.first.map { Self.catalog($0.machine.store.current) } ?? [:]
    let views = pool?.hosts.map { host in
      let seen = pool?.hosts.map { "\($0.name) \(host.status(of: $0.name)?.description ?? "unknown")" } ?? []
      return
        "\(host.name) \(host.nodeID) at \(host.address)\(host.isUp ? "" : " (down)"): \(seen.joined(separator: ", "))"
    }
    return "catalog: \(catalog.sorted { $0.key < $1.key })\n" + (views ?? []).joined(separator: "\n")
  }
}
