import Synchronization

@testable import ProconsulGossip
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation

// Machines that reach the datacenter's network and must do it no harm: the copy of a live agent, and a server that has
// recovered the datacenter a second time. Their states are not judged; the harm would show in those of the others.
extension DatacenterSimulation {
  /// In nanoseconds.
  private static let copyLifetimeMax: UInt64 = 30_000_000_000

  /// Keeps a server's cluster in its member table and its tags, as its agent does.
  func announceCluster(of server: Server) {
    guard plan.lie != .namelessClusters, let members = server.machine.members, let replica = server.replica,
      case let claim = ClusterClaim(replica.cluster), members.ownCluster != claim
    else { return }
    members.setOwnCluster(claim, nodeID: server.id)
    pool?.updateTags(of: server.name)
  }

  /// A new server with a history of its own, in which the indexes and terms of the datacenter's log occur again.
  func recoverAgain() throws {
    removeStrangers()
    // Until a server has learned its cluster, any leader may claim it.
    guard
      plan.lie == .namelessClusters
        || cluster.servers.allSatisfy({ $0.disk.content(of: "/data/raft/cluster-id") != nil }),
      cluster.running.allSatisfy({ plan.lie == .namelessClusters || $0.replica?.cluster != nil })
    else { return }
    recoveries += 1
    let name = "recovered-\(recoveries)"
    try startStranger(name, as: name, id: name, on: SimulatedDisk(seed: random.next()), bootstraps: true)
  }

  /// Starts a copy of an agent at another address, under the original's name or its own. Nothing distinguishes the copy of
  /// an agent that is out of reach from an agent that has moved, so no other fault begins until the copy has stopped.
  func copyMachine() throws {
    guard let pool, let original = pool.hosts.filter({ $0.isUp && !$0.isStranger }).randomElement(using: &random),
      pause(of: original.name) == nil,
      pool.hosts.allSatisfy({ !$0.isUp || $0.isStranger || $0.status(of: original.name) == .alive }),
      original.core?.swim.joinedAt != nil
    else { return }
    copies += 1
    let host = "copy-\(copies)"
    let name = Bool.random(using: &random) ? original.name : host
    if let server = cluster.servers.first(where: { $0.name == original.name }) {
      try startStranger(host, as: name, id: server.id, on: server.disk.copy(), bootstraps: false)
    } else {
      pool.addStranger(host, as: name, nodeID: original.nodeID, isServer: false, place: nextStrangerPlace)
      pool.start(host, table: nil)
    }
    guard let copy = pool.host(host) else { return }
    if plan.lie == .trustedCopies { pool.unansweredPings = copy }
    let deadline = clock.now + Self.copyLifetimeMax
    // The copy joins through the servers.
    while copy.isUp, original.isUp, !cluster.running.isEmpty {
      if clock.now > deadline {
        throw cluster.violation("the copy of \(original.name) does not stop\n\(cluster.summary)")
      }
      try step()
      if pool.hosts.contains(where: { !$0.isStranger && $0.core?.members[name]?.member.address == copy.address }) {
        throw cluster.violation("the copy of \(original.name) has become a member")
      }
    }
    pool.remove(host)
    cluster.strangers.removeAll { $0.name == host }
  }

  func removeStrangers() {
    for stranger in cluster.strangers { pool?.remove(stranger.name) }
    cluster.strangers = []
  }

  func checkStrangers() {
    for stranger in cluster.strangers where stranger.id == stranger.name {
      // It may add a server whose tags are outdated, but that server must refuse its entries.
      if stranger.replica?.peers.contains(where: { $0.matchIndex > 0 }) == true
        || cluster.running.contains(where: { $0.replica?.core.membership.latest.server(stranger.id) != nil })
      {
        report("\(stranger.name) merges with the datacenter")
      }
    }
  }

  private var nextStrangerPlace: Int { 100 + (copies + recoveries) % 100 }

  private func startStranger(_ host: String, as name: String, id: ServerID, on disk: SimulatedDisk, bootstraps: Bool)
    throws
  {
    let place = nextStrangerPlace
    let member = SimulatedPool.member(name, id: id, number: place)
    let server = Server(
      id: id, name: host, address: SimulatedPool.serverAddress(place), disk: disk, settings: cluster.layout.settings,
      snapshots: cluster.layout.snapshots
    ) { [plan, clock] id, local in
      SimulatedNode(
        id, member: member, plan: plan, clock: clock, local: local, wallClock: SimulatedWallClock(clock),
        oversight: Oversight())
    }
    let alone = RaftConfiguration(servers: [RaftServer(id: id, address: server.address)])
    try server.start(
      bootstrap: bootstraps ? alone : nil, now: cluster.now, seed: random.next(),
      clock: ServerClock(origin: cluster.now, base: 1, rate: 1000), segmentBytes: 16 << 10)
    guard let replica = server.replica else { return }
    cluster.strangers.append(server)
    server.machine.start(SimulatedConsensus(replica, id: id), losesMemberChanges: false)
    announceCluster(of: server)
    pool?.addStranger(host, as: name, nodeID: id, isServer: true, place: place)
    pool?.start(host, table: server.machine.members)
  }
}

extension SimulatedDisk {
  /// The files as programs see them now, on a disk without faults.
  fileprivate func copy() -> SimulatedDisk {
    let copy = SimulatedDisk(seed: fingerprint)
    let content = state.withLock { $0 }
    copy.state.withLock { $0 = content }
    copy.heal()
    copy.killProcess()
    return copy
  }
}
