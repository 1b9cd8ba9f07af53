import Model
import NIOCore
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

/// Keeps a tenant's view of the service current with blocking queries at any server.
final class HealthWatcher: SimulatedClient, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  let number: Int
  let onlyReads = true
  private let tenant: Tenant
  private var position = ReadPosition.start
  private var instances: [ServiceInstance]?
  private var pending: (query: any PendingQuery, server: DatacenterSimulation.Server, life: Int)?

  init(number: Int, _ tenant: Tenant) {
    self.number = number
    self.tenant = tenant
  }

  func turn(_ simulation: DatacenterSimulation) {
    defer { simulation.resume(self) }
    if let pending, pending.server.isRunning, pending.server.life == pending.life { return }
    guard let server = simulation.anyAwakeServer(), server.machine.answersStaleReads, let access = server.machine.access
    else { return }
    let query = BlockingQuery(
      HealthServiceNodes(service: Tenant.service), in: .default, store: server.machine.store, minIndex: position.index,
      heldAccessIndex: simulation.plan.lie == .forgottenAccessIndex ? 0 : position.accessIndex,
      access: RequestAuthorization(tenant.secret, in: .default, access), on: server.machine.loop
    ) { [self, unowned simulation] result in
      pending = nil
      let answer = try? result.get()
      position = answer?.position ?? .start
      instances = answer.map { Array($0.value) }
      if let answer { tenant.check(answer.value, at: position, simulation) }
    }
    pending = (query, server, server.life)
    query.start(timeout: .minutes(10))
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    tenant.disagreement(of: "a blocking query", seeing: instances, with: state, simulation)
  }
}
