import Model
import NIOCore
import NIOEmbedded
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulLocalAgent
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// Registers an instance with ever higher ports, and deregisters it. The catalog must never go back to an earlier request.
final class InstanceOwner: SimulatedClient {
  let number: Int
  private let id: String
  private let node: String
  private let agent: SyncingAgent
  private var port = 0
  private var highestCommitted = 0
  /// The port after the last request, with 0 for no instance; nil if its outcome is unknown.
  private var acknowledged: Int? = 0

  init(number: Int, _ id: String, on node: String, _ agent: SyncingAgent, _ simulation: DatacenterSimulation) {
    self.number = number
    self.id = id
    self.node = node
    self.agent = agent
    simulation.timeline.observers.append { [unowned self, unowned simulation] _, state in
      guard case let port = port(in: state), port > 0 else { return }
      if port < highestCommitted { simulation.report("a write of \(node)/\(id) has overtaken a later one") }
      highestCommitted = port
    }
  }

  private func port(in state: StateSnapshot) -> Int { state.service(id, node: node)?.value.port ?? 0 }

  func turn(_ simulation: DatacenterSimulation) {
    acknowledged = nil
    guard Int.random(in: 0..<4, using: &simulation.random) > 0 else {
      var request = DeregisterRequest()
      request.node = node
      request.serviceID = id
      return send(CatalogDeregister(request), leaving: 0, simulation)
    }
    port += 1
    var instance = NodeService()
    instance.id = id
    instance.service = Tenant.service
    instance.port = port
    var request = RegisterRequest()
    request.node = node
    request.address = "10.1.0.1"
    request.service = instance
    send(CatalogRegister(request), leaving: port, simulation)
  }

  private func send(_ write: some NodeWrite, leaving port: Int, _ simulation: DatacenterSimulation) {
    nonisolated(unsafe) let owner = self  // A simulation has one thread.
    agent.writer.write(write, in: .default, token: "", on: agent.loop) { result in
      if case .success = result { owner.acknowledged = port }
      simulation.resume(owner)
    }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    acknowledged ?? port(in: state) == port(in: state) ? nil : "a write of \(node)/\(id) has overtaken the last one"
  }
}

/// The production writer of an agent, on a network that holds some writes back until the agent has given up on them.
final class SyncingAgent {
  let loop = EmbeddedEventLoop()
  let writer: FencedWriter

  init(_ simulation: DatacenterSimulation) { writer = FencedWriter(Servers(simulation: simulation)) }

  private struct Servers: CatalogWriter {
    unowned let simulation: DatacenterSimulation

    func write<Write: NodeWrite>(
      _ request: Fenced<Write>, in scope: Scope, token: String, on loop: any EventLoop,
      _ completion: @escaping @Sendable (Result<SyncReceipt, ServerError>) -> Void
    ) {
      let timeout = ServerError.rejected("no response")
      if Int.random(in: 0..<8, using: &simulation.random) == 0 {
        simulation.later(.random(in: 0...2_000_000_000, using: &simulation.random)) {
          simulation.write(request) { _ in }
        }
        return completion(.failure(timeout))
      }
      simulation.write(request) { outcome in
        switch outcome {
        case .answered(let receipt): completion(.success(receipt))
        case .refused: completion(.failure(.noLeader))
        case .silence: completion(.failure(timeout))
        }
      }
    }
  }
}
