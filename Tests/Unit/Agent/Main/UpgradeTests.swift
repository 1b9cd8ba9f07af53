import Model
import ProconsulOperator
import ProconsulServer
import Testing

@testable import ProconsulAgent

@Suite struct UpgradeTests {
  private static let day = FormatProgress.gracePeriod

  @Test func theDayBeginsAgainAfterAServerWentBack() {
    var period = GracePeriod()
    let steps: [(isWaiting: Bool, now: Int64, since: Int64?)] = [
      (false, 10, nil), (true, 20, 20), (true, 30, 20), (false, 40, nil), (true, 50, 50), (true, 45, 45),
    ]
    for step in steps {
      period.update(isWaiting: step.isWaiting, now: step.now, lastSeen: 1)
      #expect(period.end == step.since.map { $0 + Self.day })
    }
  }

  @Test func theDayOutlastsARestartUnlessAnotherProgramHasRun() {
    var period = GracePeriod()
    period.update(isWaiting: true, now: 20, lastSeen: 7)
    #expect(GracePeriod(resuming: period.json, lastSeen: 7).end == 20 + Self.day)
    let others: [(String?, Int64?)] = [
      (period.json, 8), (period.json, nil), (nil, 7), ("{", 7), (#"{"Format": 1, "Since": 20, "LastSeen": 7}"#, 7),
      (#"{"Format": \#(DataFormat.newest), "Since": \#(Int64.max), "LastSeen": 7}"#, 7),
    ]
    for (text, lastSeen) in others { #expect(GracePeriod(resuming: text, lastSeen: lastSeen).end == nil) }
  }

  private static let waiting = ["cluster_format": "17", "cluster_format_due": "5000"]

  @Test(
    arguments: [
      (["cluster_format": "18"], ["cluster_format": "18"], "passing", "no upgrade is under way"),
      (["cluster_format": "17"], ["build": "1.21.4:proconsul-0.5.0"], "passing", "s1 runs Proconsul 0.5.0"),
      (["cluster_format": "17"], ["build": "1.8.7:x"], "passing", "s1 runs Consul 1.8.7"),
      (["cluster_format": "18"], ["build": "1.8.7:x"], "passing", "no upgrade is under way"),
      (["cluster_format": "17", "cluster_format_lost": "18"], [:], "warning", "17 again"),
      (
        ["cluster_format": "17", "cluster_format_lost": "18"], ["cluster_format": "18"], "passing",
        "no upgrade is under way"
      ),
      (waiting, waiting, "passing", "previous one until 1970-01-01T01:23:20Z"),
      (["cluster_format": "17", "cluster_format_due": "1"], [:], "warning", "should have raised"),
      (["cluster_format": "18"], ["build": "1.21.4:proconsul-0.5.0"], "critical", "cannot use it"),
      (["cluster_format": "17"], ["build": "1.21.4:proconsul-0.4.3"], "critical", "starts from Proconsul 0.5.0"),
    ] as [([String: String], [String: String], String, String)])
  func diagnoseSaysWhereAnUpgradeStands(first: [String: String], second: [String: String], status: String, text: String)
  {
    var examination = Examination(now: Timestamp(unixSeconds: 1000))
    examination.members = [first, second].enumerated().map { place, tags in
      let usual = [
        "role": "consul", "port": "8300", "vsn": "2", "id": "\(place)", "build": "1.21.4:proconsul-0.6.0+18",
      ]
      return ClusterMember(name: "s\(place)", address: "10.0.0.1", port: 8301, tags: usual.merging(tags) { $1 })
    }
    let findings = examination.upgradeFindings
    #expect(findings.map { "\($0.status)" } == [status] && findings.first?.text.contains(text) == true, "\(findings)")
    guard second == Self.waiting else { return }
    examination.members[1].status = .failed
    #expect(examination.upgradeFindings.first?.text.hasSuffix("It waits until you start or remove s1.") == true)
    examination.now = Timestamp(unixSeconds: 5030)
    #expect(examination.upgradeFindings.map(\.status) == [.warning])
  }
}
