import ProconsulStore
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes

@Suite struct KeyNameTests {
  @Test(arguments: [
    "..", "../a", "a/..", "a/../b", "a//../b", "..%2Fetc%2Fpasswd", "a/%2e%2E/b", "a%2f..%2fb", "%252e%252e/a", ".%2e",
    " a", "a ",
    " ",
  ])
  func namesThatMisleadAreRefused(key: String) { #expect(KeyName.problem(key) != nil) }

  @Test(arguments: [
    "", "a", "con..fig", "...", "a/.../b", "..a", "a..", "a/b..c", "foo bar", "100%", "%zz", "a%2Fb", "ç:;*+", ".",
    "a/./b", "/a",
    "a/ /b",
  ])
  func allOthersAreKeys(key: String) { #expect(KeyName.problem(key) == nil) }

  @Test func keysWithBadNamesAreNotWrittenUnlessTheConfigurationAllowsThem() throws {
    let client = try Client()
    for method in ["PUT", "GET", "DELETE"] {
      let refused = try client.call("\(method) /v1/kv/a/%2e%2e%2fb", body: method == "PUT" ? "x" : "")
      #expect(refused.status == 400 && refused.body == "invalid key name, must not contain path traversal sequences")
    }
    #expect(
      try client.call("PUT /v1/kv/a%20", body: "x").body == "invalid key name, must not begin or end with a space")
    let set = #"[{"KV":{"Verb":"set","Key":"a/../b","Value":"eA=="}}]"#
    let refused = try client.call("PUT /v1/txn", body: set)
    #expect(refused.status == 400 && refused.body.hasPrefix("Invalid key in transaction: invalid key name, "))

    // What is there already is listed, and can be read and deleted by transactions and with its folder.
    let open = try Client { $0.checksKeyNames = false }
    #expect(try open.call("PUT /v1/kv/a%2f%2e%2e", body: "x").body == "true")
    let other = try Client(beside: open, through: client.gate(over: open))
    #expect(try other.call("GET /v1/kv/?keys").body == #"["a/.."]"#)
    #expect(try other.call("PUT /v1/txn", body: #"[{"KV":{"Verb":"get","Key":"a/.."}}]"#).status == 200)
    #expect(try other.call("PUT /v1/txn", body: #"[{"KV":{"Verb":"delete","Key":"a/.."}}]"#).status == 200)
    #expect(try other.call("GET /v1/kv/?keys").body == "[]")
  }
}

extension Client {
  /// A gate with the usual settings in front of another client's servers.
  fileprivate func gate(over other: Client) -> Gate {
    Gate(
      api: API(
        backend: other.backend, resolver: gate.api.resolver, control: other.control, local: other.local,
        settings: HTTPSettings(), logger: gate.api.logger))
  }
}
