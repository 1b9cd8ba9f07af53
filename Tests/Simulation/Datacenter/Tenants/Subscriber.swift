@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulStore

/// Keeps a tenant's view of the service current through a stream. The view must never go back, in its instances or in its
/// permissions.
final class Subscriber: SimulatedClient {
  let number: Int
  let onlyReads = true
  private let tenant: Tenant
  private let stream: SimulatedStream
  private var view: HealthView { stream.view }

  init(number: Int, _ tenant: Tenant) {
    self.number = number
    self.tenant = tenant
    stream = SimulatedStream(token: tenant.secret)
  }

  func turn(_ simulation: DatacenterSimulation) {
    stream.turn(simulation, at: simulation.anyAwakeServer()) { event in
      guard case .changed(let before, _) = event else { return }
      tenant.check(view.instances, at: view.position, simulation)
      if view.index < before.index || view.position.accessIndex < before.position.accessIndex {
        simulation.report("a stream goes back from \(before.position) to \(view.position)")
      }
    }
    simulation.resume(self)
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    tenant.disagreement(of: "a stream", seeing: view.isComplete ? view.instances : nil, with: state, simulation)
  }
}
