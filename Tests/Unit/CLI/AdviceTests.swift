import ConsulClient
import Model
import Testing

@testable import ProconsulCLI

struct AdviceTests {
  static let responses: [(body: String, advice: String)] = [
    ("No cluster leader", "operator diagnose"), ("rpc error making call: No cluster leader", "operator diagnose"),
    ("login with auth method pods: No cluster leader", "operator diagnose"),
    ("No known Consul servers", "retry_join"), ("No path to datacenter", "catalog datacenters"),
    ("token does not exist: ACL not found", "comes from -token"),
    ("Permission denied: anonymous token lacks permission 'key:read' on \"No cluster leader\"", "No token was given"),
    ("apply failed: Missing node registration", "not in the catalog"),
    ("Sources[1] repeats the source \"web\"; merge the two", "-replace"),
    ("the intentions for \"db\" are managed as a service-intentions config entry: use it", "config read"),
    ("TTL '5' is not a duration: time: missing unit in duration \"5\"", "has a unit"),
    ("failed to decompress snapshot: gzip: invalid header", "not an archive"),
  ]

  private func advice(after error: any Error) -> String? {
    Advice(flags: ["token"]).after(CommandFailure("Error", because: error))
  }

  @Test(arguments: responses)
  func `A response gets its advice, also through an outer failure`(body: String, expected: String) {
    let error = ClientError.unexpectedStatus(code: 500, body: body)
    #expect(advice(after: error)?.contains(expected) == true)
    #expect(advice(after: CommandFailure("Inner", because: error)) == advice(after: error))
  }

  @Test(arguments: responses.map(\.body))
  func `A key that reads like an error gets no advice`(key: String) {
    #expect(advice(after: CommandFailure("Error! No key exists at: \(key)")) == nil)
    #expect(advice(after: ClientError.invalidKey(key)) == nil)
    #expect(advice(after: ClientError.unexpectedStatus(code: 500, body: "invalid session \(key.goQuoted)")) == nil)
    #expect(advice(after: ClientError.noResponse(method: "GET", url: "http://a/v1/kv/\(key)", cause: .closed)) == nil)
  }

  @Test(arguments: [
    (ConnectionFailure.Kind.unreachable, "No agent answers"), (.plaintext, "has no TLS"),
    (.unknownAuthority, "-ca-file"),
    (.certificate, ""), (.closed, ""),
  ])
  func `The kind of a failed connection selects the advice, whatever its text quotes`(
    kind: ConnectionFailure.Kind, expected: String
  ) {
    let text = "dial tcp: server gave HTTP response to HTTPS client: certificate signed by unknown authority"
    let given = advice(after: ClientError.noResponse(method: "GET", url: "", cause: ConnectionFailure(kind, text)))
    #expect(expected.isEmpty ? given == nil : given?.contains(expected) == true)
    #expect(advice(after: ClientError.unexpectedStatus(code: 500, body: text)) == nil)
  }
}
