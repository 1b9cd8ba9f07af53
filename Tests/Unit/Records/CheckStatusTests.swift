import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct CheckStatusTests {
  private func checks(_ list: [(id: String, status: String)]) -> [HealthCheck] {
    list.map { id, status in
      var check = HealthCheck()
      check.checkID = id
      check.status = status
      return check
    }
  }

  @Test(
    "the health of a service is that of its worst check, maintenance above all",
    arguments: [
      ([], CheckStatus.passing), ([("c", "passing")], .passing), ([("c", "passing"), ("d", "warning")], .warning),
      ([("c", "critical"), ("d", "warning")], .critical), ([("c", "odd")], .critical),
      ([("c", "critical"), ("_node_maintenance", "critical")], .maintenance),
      ([("_service_maintenance:web", "critical"), ("c", "passing")], .maintenance),
    ] as [([(String, String)], CheckStatus)])
  func aggregation(list: [(String, String)], expected: CheckStatus) {
    #expect(CheckStatus.aggregate(checks(list)) == expected)
  }

  @Test(
    "an instance is given away unless a check is critical, or only if all pass",
    arguments: [
      ([], true, true), ([("a", "passing")], true, true), ([("a", "passing"), ("b", "warning")], false, true),
      ([("a", "odd")], false, true), ([("a", "passing"), ("b", "critical")], false, false),
      ([("ignored", "critical")], true, true), ([("ignored", "critical"), ("b", "warning")], false, true),
    ] as [([(String, String)], Bool, Bool)])
  func healthy(list: [(String, String)], whenOnlyPassing: Bool, otherwise: Bool) {
    let rows = checks(list).map { Row($0) }
    #expect(rows.areHealthy(onlyPassing: true, ignoring: ["ignored"]) == whenOnlyPassing)
    #expect(rows.areHealthy(onlyPassing: false, ignoring: ["ignored"]) == otherwise)
  }
}
