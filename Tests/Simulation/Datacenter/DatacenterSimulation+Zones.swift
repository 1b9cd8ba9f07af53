import Model
import ProconsulSubjectTestSupport

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

// Redundancy zones of two servers each. Two of the three founders are in the same one.
extension DatacenterSimulation {
  static let zoneTag = "zone"

  private func zone(of server: Server) -> Int { Places.ownNumber(of: server.name) / 2 }
  private func servers(in zone: Int) -> [Server] { cluster.servers.filter { self.zone(of: $0) == zone } }

  /// Keeps the zones in the metadata of the servers' nodes, as their anti-entropy would.
  func announceZones() {
    later(1_000_000_000) { [self] in announceZones() }
    guard let state = cluster.leaders.first?.machine.store.current else { return }
    for server in cluster.running {
      guard let node = state.node(named: server.name)?.value, node.meta[Self.zoneTag] == nil else { continue }
      var request = RegisterRequest()
      request.id = node.id
      request.node = node.node
      request.address = node.address
      request.nodeMeta = node.meta
      request.nodeMeta[Self.zoneTag] = String(plan.lie == .mergedZones ? min(zone(of: server), 1) : zone(of: server))
      proposeAtLeader([.register(request)])
    }
  }

  /// A whole zone fails or is cut off.
  func disturbZone() {
    let inside = servers(in: .random(in: 0..<3, using: &random))
    guard Bool.random(using: &random) else {
      for server in inside where server.isRunning { cluster.kill(server) }
      return
    }
    let names = inside.map(\.name)
    let others = cluster.servers.map(\.name).filter { !names.contains($0) }
    cluster.network.cut = Set(names.flatMap { name in others.map { [name, $0].sorted() } })
  }

  /// Each zone has one voter. Its standby takes the place of one that fails, and the other zones make up for a whole zone.
  func checkZones() throws {
    try wait("each zone has one voter") { hasVoters(among: cluster.servers, perZone: [1, 1, 1]) }
    let failing = servers(in: .random(in: 0..<3, using: &random)).sorted { isVoter($0) && !isVoter($1) }
    var dead: Set<String> = []
    for (server, expected) in zip(failing, [[1, 1, 1], [0, 1, 2]]) {
      cluster.kill(server)
      dead.insert(server.name)
      let alive = cluster.running
      try wait("the zones have \(expected) voters without \(dead.sorted())", dead: dead) {
        hasVoters(among: alive, perZone: expected)
      }
    }
    try wait("a zone that returns gets its vote back") { hasVoters(among: cluster.servers, perZone: [1, 1, 1]) }
  }

  private func isVoter(_ server: Server) -> Bool {
    cluster.leaders.first?.replica?.core.membership.latest.isVoter(server.id) ?? false
  }

  /// - Parameter perZone: in ascending order.
  private func hasVoters(among servers: [Server], perZone: [Int]) -> Bool {
    cluster.leaders.count == 1 && cluster.leaders[0].replica?.core.membership.isCommitted == true
      && members.map(\.id) == servers.map(\.id)
      && (0..<3).map { self.servers(in: $0).count(where: isVoter) }.sorted() == perZone
  }
}
