import Basics
import ConsulClient
import Model
import Synchronization
import Testing

@testable import ProconsulCLI

@Suite struct PreflightTests {
  private func reader(_ answer: @escaping @Sendable (APIRequest) -> APIResponse) -> PacedReader {
    PacedReader(rate: 1_000_000, backoff: Backoff(from: .microseconds(1), upTo: .microseconds(1)), send: answer)
  }

  @Test(
    arguments: [
      (200, "[]", .value([], isFiltered: false)), (200, "<html>", .failed("the response is not JSON")),
      (404, "", .absent),
      (500, "rpc error: invalid config entry kind: mesh", .absent), (401, "ACL support disabled", .disabled),
      (403, "Permission denied", .denied), (429, "slow down", .failed("status 429", quote: " slow down")),
    ] as [(Int, String, PacedReader.Outcome)])
  func responsesAreToldApart(status: Int, body: String, outcome: PacedReader.Outcome) async throws {
    var reader = reader { _ in APIResponse(status: status, body: Array(body.utf8)) }
    #expect(try await reader.get("/v1/a") == outcome)
  }

  @Test func aFailingAgentIsLeftAlone() async throws {
    let count = Mutex(0)
    var reader = reader { _ in
      count.withLock { $0 += 1 }
      return APIResponse(status: 500)
    }
    for _ in 0..<20 { _ = try await reader.get("/v1/a") }
    #expect(count.withLock { $0 } == 5)
  }

  @Test(arguments: ["null", "1", "\"a\"", "[null, 1, [], {}]", "{\"a\": [{}]}"])
  func answersOfTheWrongShapeAreNeverReady(body: String) async throws {
    let reader = reader {
      APIResponse(status: 200, body: Array(($0.path == "/v1/status/peers" ? "[1,2,3]" : body).utf8))
    }
    var survey = PreflightSurvey(reader, hasToken: false)
    #expect(try await survey.run().verdict != .ready)
  }

  @Test func unknownFieldsCountOnlyWithAValue() {
    let upstream: Dynamic = ["DestinationName": "db", "Later": true, "Unset": ["A": "", "B": "0s"]]
    let known = KnownFields(
      [
        "ID": "a", "Namespace": "default", "Partition": "eu",
        "Proxy": ["Upstreams": [upstream, upstream], "Config": ["any": 1]],
      ],
      NodeService.self)
    #expect(known.unknown == ["Partition", "Proxy.Upstreams.Later"])
    #expect(known.value["Proxy"]?["Config"] == ["any": 1])
  }

  @Test func equalFindingsMergeAndTheWorstDecides() {
    var report = PreflightReport()
    #expect(report.verdict.exitCode == 0)
    report.add((1...12).flatMap { CatalogRules.findings(key: "a/../\($0)") })
    #expect(report.findings.map(\.items.count) == [12])
    #expect(report.text.contains("and 2 more") && report.verdict.exitCode == 0)
    report.add([Finding(.unknown, .acl, "hidden", remedy: "ask")])
    #expect(report.verdict.exitCode == 3)
    report.add(MemberRules.findings([], raftPeers: 2))
    #expect(report.findings.map(\.status) == [.critical, .unknown, .warning])
    #expect(report.verdict.exitCode == 2)
  }

  @Test(arguments: [
    #"{"Kind": "service-resolver", "Name": "a", "Redirect": {"Partition": "east"}}"#,
    #"{"Kind": "service-defaults", "Name": "a", "Namespace": "billing"}"#,
  ])
  func entriesThatWouldNotWorkBlock(json: String) throws {
    #expect(MeshRules.findings(entry: try Dynamic(json: Array(json.utf8))).map(\.status) == [.critical])
  }

  @Test func recordsThatOnlyConsulAcceptsBlock() {
    let template: Dynamic = ["Type": "name_prefix_match", "Regexp": "("]
    let findings =
      ACLRules.findings(token: ["Legacy": true]) + ACLRules.findings(policy: ["Rules": "key “a” {"])
      + MeshRules.findings(root: ["Active": true, "RootCert": "pem"])
      + CatalogRules.findings(query: ["Template": template, "Service": ["Service": "a"]])
    #expect(findings.map(\.status) == [.critical, .critical, .critical, .critical])
  }
}
