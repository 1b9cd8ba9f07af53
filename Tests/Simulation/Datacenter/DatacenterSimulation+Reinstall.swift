@testable import ProconsulRaft
@testable import ProconsulSimulation

// Reinstalled machines: an empty disk and a new node id, but the same name. Some get a new address.
extension DatacenterSimulation {
  /// Reinstalls a server if the cluster has recovered from the last time: no cluster survives the loss of all disks, nor
  /// do two servers, which remain when the third leaves, survive the loss of one.
  func reinstallServer() throws {
    guard isWhole, judge.departing.isEmpty, let position = cluster.servers.indices.randomElement(using: &random) else {
      return
    }
    let server = cluster.servers[position]
    judge.returned(server.id)
    cluster.reinstall(server)
    reinstalled += 1
    let place = newPlace
    if let place {
      places.put(server.name, at: place)
      server.address = SimulatedPool.serverAddress(place)
    }
    pool?.reinstall(server.name, nodeID: server.id, place: place)
    // Often before the others have noticed the failure.
    if Bool.random(using: &random) { try start(position) }
  }

  func reinstallAgent(_ name: String) {
    reinstalled += 1
    pool?.reinstall(name, nodeID: "\(name)-\(reinstalled)", place: newPlace)
    startAgent(name)
  }

  /// An unused address; nil to keep the current one.
  private var newPlace: Int? { Bool.random(using: &random) ? 40 + reinstalled % 200 : nil }

  /// Whether exactly the live servers are voters.
  private var isWhole: Bool {
    guard let membership = cluster.leaders.first(where: isNewestLeader)?.replica?.core.membership else { return false }
    return membership.isCommitted && membership.latest.servers.count == cluster.servers.count
      && cluster.servers.allSatisfy { membership.latest.isVoter($0.id) }
  }

  // MARK: Final checks

  /// New machines replace the old ones. One of them fails possibly before anyone has noticed that it is new.
  func checkReinstalled(_ isAgreed: () -> Bool) throws {
    try wait("all votes are assigned") { self.isWhole }
    try reinstallServer()
    guard let agent = agents.first else { return }
    reinstallAgent(agent)
    try wait("machines that were set up anew take the places of those before", until: isAgreed)
    reinstallAgent(agent)
    for _ in 0..<Int.random(in: 0...5000, using: &random) { try step() }
  }
}
