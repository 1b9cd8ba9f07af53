import Model
import NIOCore
import NIOEmbedded
@testable import ProconsulPeering

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore
@testable import ProconsulSubjectTestSupport

/// Another cluster, which dials any server of the simulated datacenter. Both export all their services, and keep changing them.
final class SimulatedPeer: SimulatedClient {
  let number: Int
  private let cluster = PeeredCluster("west")
  /// The server that it dialed last, and the start that this server was in.
  private var dialed: (server: DatacenterSimulation.Server, life: Int)?
  private(set) var dials = 0

  init(number: Int, _ simulation: DatacenterSimulation) {
    self.number = number
    cluster.loop.advanceTime(to: .uptimeNanoseconds(simulation.clock.now))
    cluster.export([simulation.plan.lie == .partialExports ? "a" : "*"], to: "east")
    // While no server runs, the stream leads nowhere.
    cluster.dial = { [unowned self, unowned simulation] link in
      guard let server = simulation.cluster.running.randomElement(using: &simulation.random),
        let manager = server.machine.leaderTasks.components[PeeringManager.self]
      else { return { _ in } }
      dials += 1
      dialed = (server, server.life)
      return manager.accept(link)
    }
    cluster.addPeering("east", dials: true)
  }

  func stop() { cluster.stop() }

  /// Runs what is due. The stream breaks if its server has stopped.
  func advance(to now: UInt64) {
    if let (server, life) = dialed, !server.isRunning || server.life != life {
      dialed = nil
      cluster.links.first?.cut()
    }
    cluster.loop.advanceTime(to: .uptimeNanoseconds(now))
  }

  func turn(_ simulation: DatacenterSimulation) {
    keepPeered(simulation)
    switch Int.random(in: 0..<40, using: &simulation.random) {
    case 0: for link in cluster.links { link.cut() }
    case 1..<20: cluster.apply(Self.anyChange(simulation))
    default: simulation.proposeAtLeader([Self.anyChange(simulation)])
    }
    simulation.resume(self)
  }

  /// Peers the datacenter, also after a restore has removed the peering.
  func keepPeered(_ simulation: DatacenterSimulation) {
    guard let state = simulation.cluster.leaders.first?.machine.store.current,
      state.tables.peering(named: "west") == nil
    else { return }
    simulation.proposeAtLeader([.export(["*"], to: "west"), .peering("west", dials: false)])
  }

  /// Nil if each cluster has imported exactly the instances of the other.
  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    let pairs = [
      (cluster.instances(peer: "east"), state.instanceLines()),
      (state.instanceLines(peer: "west"), cluster.instances()),
    ]
    guard let (imports, exports) = pairs.first(where: !=) else { return nil }
    let peering = cluster.peering("east")
    return "imports differ from exports: \(imports) and \(exports); "
      + "the peer says \(peering?.state ?? .undefined): \(peering?.streamStatus?.problem ?? "")"
  }

  /// Few ids, so that instances also move from one service to another.
  private static func anyChange(_ simulation: DatacenterSimulation) -> Command {
    func any(_ choices: String...) -> String { choices.randomElement(using: &simulation.random) ?? "" }
    let node = any("n1", "n2", "n3")
    if Int.random(in: 0..<5, using: &simulation.random) == 0 {
      var request = DeregisterRequest(importedNode: node, peer: "")
      request.serviceID = any("", "i1", "i2")
      return Command(request)
    }
    return .instance(
      of: any("a", "b", "c"), id: any("i1", "i2", "i3"), node: node, address: any("192.0.2.1", "192.0.2.2"),
      status: any("passing", "critical"))
  }
}
