import Model
import ProconsulBaseSubjects
import Testing

@Suite struct DiscoveryThresholdTests {
  /// - Parameter states: a letter for each instance: passing, warning, critical or maintenance.
  private func instances(_ states: String, threshold: String?) -> [ServiceInstance] {
    states.map { state in
      var service = NodeService()
      if let threshold { service.meta = [DiscoveryThreshold.metaKey: threshold] }
      var check = HealthCheck()
      check.status = state == "p" ? "passing" : state == "w" ? "warning" : "critical"
      if state == "m" { check.checkID = CheckID.nodeMaintenance }
      return ServiceInstance(node: Row(Node()), service: Row(service), checks: [Row(check)])
    }
  }

  @Test(
    arguments: [
      ("cc", nil, []), ("cc", "0%", [0, 1]), ("pccc", "0%", [0]), ("pccc", "25%", [0]), ("pccc", "26%", [0, 1, 2, 3]),
      ("pcmm", "50%", [0]), ("ccm", "50%", [0, 1]), ("mm", "50%", []), ("pwww", "50%", [0, 1, 2, 3]),
      ("cc", "half", []),
    ] as [(String, String?, [Int])])
  func belowItAllInstancesButThoseInMaintenanceAreNamed(_ states: String, threshold: String?, named: [Int]) {
    #expect(instances(states, threshold: threshold).discoverable(onlyPassing: true).positions == named)
  }

  @Test(arguments: ["", "%", "30", "0.3", "-1%", "+1%", "101%", "٣%"]) func anythingButAPercentageIsRefused(
    _ text: String
  ) {
    #expect(instances("p", threshold: text)[0].service.value.problemText?.contains("percentage") == true)
  }
}
