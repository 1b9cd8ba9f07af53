import Basics
import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulMeshRules

@Suite struct AuditedDenialTests {
  private static let requests = ["GET", "PUT"].flatMap { method in
    ["/", "/a", "/a/b", "/b"].map { AuditedCall.Request(method: method, target: $0) }
  }

  /// Who may call the service `db`, under a default of allow.
  private struct Model {
    var intentions: [Intention]
    var auditsDefaultDeny: Bool

    func allows(_ source: String, _ request: AuditedCall.Request, isEnforced: Bool) -> Bool {
      let byDefault = !(isEnforced && auditsDefaultDeny)
      guard let found = intentions.first(where: { [source, "*"].contains($0.sourceName) }) else { return byDefault }
      let intention = isEnforced ? found.enforcingAuditedDenials : found
      if intention.permissions.isEmpty { return intention.action == "allow" }
      var sample = SampleRequest()
      sample.method = request.method
      sample.path = request.path
      return sample.firstMatch(among: intention.permissions).map { intention.permissions[$0].action == "allow" }
        ?? byDefault
    }

    func denials(of call: AuditedCall) -> AuditedDenials {
      AuditedDenials(of: call, among: intentions, auditsDefaultDeny: auditsDefaultDeny)
    }
  }

  private func model(_ random: inout SeededRandom) -> Model {
    func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
    let intentions = ["web", "*"].filter { _ in pick([true, true, false]) }.map { name in
      var intention = Intention()
      intention.sourceName = name
      intention.permissions = (0..<pick([0, 0, 1, 2, 3])).map { _ in
        var permission = IntentionPermission()
        permission.action = pick(["allow", "allow", "deny"])
        permission.auditsDenial = permission.action == "allow" && pick([true, false])
        permission.http = IntentionHTTPPermission()
        permission.http?.pathPrefix = pick(["/", "/a", "/a/", "/b"])
        permission.http?.methods = pick([[], ["GET"]])
        return permission
      }
      if intention.permissions.isEmpty { intention.action = pick(["allow", "allow", "deny"]) }
      intention.auditsDenial = intention.action != "deny" && pick([true, false, false])
      return intention
    }
    return Model(intentions: intentions, auditsDefaultDeny: pick([true, false]))
  }

  @Test func theWrittenIntentionAllowsTheReportedCallsAndNothingThatWasDenied() throws {
    var random = SeededRandom(seed: 57)
    var written = 0
    for _ in 0..<2000 {
      let before = model(&random)
      var call = AuditedCall(from: ServiceName("web"), to: ServiceName("db"))
      call.requests = Self.requests.filter {
        before.allows("web", $0, isEnforced: false) && !before.allows("web", $0, isEnforced: true)
      }
      if call.requests.isEmpty { continue }
      let remaining = try #require(before.denials(of: call).remaining, "\(before)")
      try #require(remaining.requests.isEmpty || remaining.requests == call.requests, "\(before)")

      var entry = ServiceIntentions(name: "db")
      entry.sources = [try #require(try before.denials(of: call).intentionAllowingCalls(jwt: nil))]
      var after = before
      after.intentions = try entry.validated().intentions + before.intentions.filter { $0.sourceName != "web" }
      try #require(after.denials(of: call).remaining == nil, "\(before) \(after)")
      for request in Self.requests {
        for isEnforced in [false, true] {
          try #require(
            after.allows("web", request, isEnforced: isEnforced) == before.allows("web", request, isEnforced: false),
            "\(request) \(before) \(after)")
        }
      }
      written += 1
    }
    #expect(written > 500)
  }

  @Test func aWrittenPermissionKeepsTheHeadersOfTheAuditedOne() throws {
    var permission = IntentionPermission()
    permission.action = "allow"
    permission.auditsDenial = true
    var header = IntentionHTTPHeaderPermission()
    header.name = "x-admin"
    header.present = true
    permission.http = IntentionHTTPPermission()
    permission.http?.header = [header]
    var intention = Intention()
    intention.sourceName = "web"
    intention.permissions = [permission]
    var call = AuditedCall(from: ServiceName("web"), to: ServiceName("db"))
    call.requests = [AuditedCall.Request(method: "GET", target: "/a?secret=1")]
    let denials = Model(intentions: [intention], auditsDefaultDeny: false).denials(of: call)
    let source = try #require(try denials.intentionAllowingCalls(jwt: nil))
    #expect(source.permissions.map(\.http?.pathExact) == ["/a", ""])
    #expect(source.permissions.map(\.http?.header) == [[header], [header]])
    #expect(throws: ConfigEntryError.self) { try denials.intentionAllowingCalls(jwt: IntentionJWTRequirement()) }
  }

  @Test func pathsBeyondTheLimitAreCountedAsOthers() {
    var calls = AuditedCalls()
    for number in 0..<100 {
      var call = AuditedCall(from: ServiceName("web"), to: ServiceName("db"))
      call.count = 1
      call.requests = [AuditedCall.Request(method: "GET", target: "/\(number)")]
      calls.add(call)
    }
    calls.add(AuditedCall(from: ServiceName("*"), to: ServiceName("db")))
    #expect(calls.all.map(\.count) == [100])
    #expect(calls.all.first?.requests.suffix(2).map(\.path) == ["/63", ""])
  }
}
