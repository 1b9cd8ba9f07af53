import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

@Suite struct HealthProblemTests {
  @Test func aFailureKeepsItsTimeUntilItsStatusChanges() {
    let store = StateStore()
    let steps: [(status: String, output: String, since: Int64?)] = [
      ("critical", "", 1), ("critical", "refused", 1), ("warning", "slow", 3), ("passing", "", nil),
      ("warning", "slow", 5),
    ]
    for (second, step) in zip(Int64(1)..., steps) {
      var request = RegisterRequest()
      request.node = "n1"
      request.address = "192.0.2.1"
      request.checks = [HealthCheck()]
      request.checks[0].node = request.node
      request.checks[0].checkID = "disk"
      request.checks[0].status = step.status
      request.checks[0].output = step.output
      store.write { transaction in
        transaction.time = Timestamp(unixSeconds: second)
        _ = transaction.apply(.register(request), index: UInt64(second))
      }
      let times = HealthProblems().evaluate(store.current).value.map(\.since)
      #expect(times == (step.since.map { [Timestamp(unixSeconds: $0)] } ?? []), "second \(second)")
    }
  }
}
