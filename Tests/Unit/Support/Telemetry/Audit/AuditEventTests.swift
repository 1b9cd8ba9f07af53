import Testing

@testable import ProconsulTelemetry

struct AuditEventTests {
  private static let long = String(repeating: "x", count: 50_000)
  private static let bodies = [
    "a long name": "{\"Name\": \"\(long)\"}",
    "a huge name": "{\"Name\": \"\(String(repeating: long, count: 120))\"}",
    "a long key": "{\"N\(String(repeating: "_", count: 50_000))ame\": \"a\"}",
    "many names": "[" + repeatElement("{\"Name\": \"a\"}", count: 4000).joined(separator: ",") + "]",
    "many lists": "[" + repeatElement("[]", count: 20_000).joined(separator: ",") + "]",
    "a long value": "{\"Value\": \"\(long)\"}",
  ]

  private func line(_ body: String, _ decision: AuditEvent.Decision, endpoint: String = "/v1/txn") -> String {
    var event = AuditEvent(.http, "PUT", from: "127.0.0.1:1")
    event.endpoint = endpoint
    event.body = Array(body.utf8)
    event.decision = decision
    return event.shortened.line(withValues: true)
  }

  @Test(arguments: bodies.keys.sorted()) func `A refused request takes little room`(_ name: String) throws {
    let body = try #require(Self.bodies[name])
    for endpoint in ["/v1/txn", "/v1/kv/a", "/v1/" + Self.long] {
      #expect(line(body, .denied, endpoint: endpoint).utf8.count < 5000)
    }
  }

  @Test func `A transaction that was executed is logged with all its keys`() {
    let operations = (0..<128).map { "{\"KV\": {\"Verb\": \"set\", \"Key\": \"\(Self.long.prefix(400))/\($0)\"}}" }
    let line = line("[" + operations.joined(separator: ",") + "]", .allowed)
    #expect(line.contains("/127\"") && !line.contains("truncated"))
  }
}
