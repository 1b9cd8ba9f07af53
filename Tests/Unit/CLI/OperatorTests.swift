import Model
import Testing

@testable import ConsulClient
@testable import ProconsulCLI

private func usage(_ json: String) throws -> DynamicObject {
  try Dynamic(json: Array(json.utf8)).object ?? DynamicObject()
}

private let oneDatacenter = #"""
  {"dc1": {"Services": 5, "ServiceInstances": 6, "BillableServiceInstances": 3, "Nodes": 2,
    "ConnectServiceInstances": {"connect-proxy": 2, "api-gateway": 0}}}
  """#

@Test func usageOfOneDatacenterHasNoColumnForIt() throws {
  let report = UsageReport(try usage(oneDatacenter), showsDatacenters: false)
  #expect(
    report.billable == """
      Billable Service Instances Total: 3
      dc1 Billable Service Instances: 3

      Billable Services
      Services      Service instances
      5             3


      """)
  #expect(
    report.connect == """
      Connect Services
      Type               Service instances
      api-gateway        0
      connect-proxy      2
      """)
}

@Test func usageOfAllDatacentersHasTotals() throws {
  let report = UsageReport(try usage(oneDatacenter), showsDatacenters: true)
  let lines = report.connect.split(separator: "\n", omittingEmptySubsequences: false)
  #expect(lines.last == "Total                              2")
  #expect(lines.dropLast().last?.allSatisfy { $0 == " " } == true)
}

@Test func autopilotTextQuotesTagsOnly() throws {
  let configuration = try Dynamic(
    json: Array(
      #"{"CleanupDeadServers":true,"LastContactThreshold":"200ms","MaxTrailingLogs":250,"RedundancyZoneTag":"z"}"#.utf8)
  )
  let text = AutopilotCommands.text(of: configuration)
  #expect(text.hasPrefix("CleanupDeadServers = true\nLastContactThreshold = 200ms\nMaxTrailingLogs = 250\n"))
  #expect(text.contains("RedundancyZoneTag = \"z\""))
}

private func peers(_ json: String) throws -> String {
  let servers = try Dynamic(json: Array(json.utf8)).elements("Servers").map { try OperatorEndpoint.RaftServer($0) }
  return RaftCommands.table(of: servers)
}

private func peer(_ name: String, leads: Bool = false, index: Int) -> String {
  """
  {"ID":"\(name)","Node":"\(name)","Address":"10.0.0.1:8300","Leader":\(leads),"Voter":true,"ProtocolVersion":"3",
    "LastIndex":\(index)}
  """
}

@Test func peersShowHowFarTheyTrailTheLeader() throws {
  let servers = [
    peer("n1", leads: true, index: 40), peer("n2", index: 40), peer("n3", index: 39), peer("n4", index: 7),
    peer("n5", index: 0),
  ]
  #expect(
    try peers("{\"Servers\":[\(servers.joined(separator: ","))]}") == """
      Node  ID  Address        State     Voter  RaftProtocol  Commit Index  Trails Leader By
      n1    n1  10.0.0.1:8300  leader    true   3             40            -
      n2    n2  10.0.0.1:8300  follower  true   3             40            0 commits
      n3    n3  10.0.0.1:8300  follower  true   3             39            1 commit
      n4    n4  10.0.0.1:8300  follower  true   3             7             33 commits
      n5    n5  10.0.0.1:8300  follower  true   3             -             -
      """)
}

@Test func withoutALeaderNobodyTrailsIt() throws {
  let table = try peers("{\"Servers\":[\(peer("n1", index: 40)),\(peer("n2", index: 0))]}")
  #expect(table.split(separator: "\n").dropFirst().allSatisfy { $0.hasSuffix(" -") })
}

@Test(arguments: [
  (ClientError.unexpectedStatus(code: 500, body: "No cluster leader"), true),
  (.unexpectedStatus(code: 403, body: "Permission denied"), false), (.malformedResponse("No cluster leader"), false),
])
func staleHintIsShownOnlyWithoutALeader(_ error: ClientError, _ isOffered: Bool) {
  #expect((FailureKind(error) == .noLeader) == isOffered)
}
