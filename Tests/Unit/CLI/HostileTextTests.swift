import Model
import ProconsulTestIsolation
import Testing

@testable import ProconsulCLI

/// Names in the catalog may contain anything. Listing them must neither control the terminal nor forge output.
@Suite(.exclusive) struct HostileTextTests {
  /// Forges a line, colours it, clears the screen, and turns text around.
  private static let name = "web\nFORGED  10.0.0.1\r\u{1B}[31m\u{1B}[2J\u{9B}0m\u{7}\u{202E}"
  /// Values may have several lines.
  private static let value = "a\u{1B}[31m\u{0}\u{9B}b"

  /// The agent's responses; § is replaced with the name.
  private static let answers: [(path: String, body: String)] = [
    ("/v1/catalog/datacenters", "[§]"),
    (
      "/v1/catalog/nodes",
      #"[{"ID":§,"Node":§,"Address":§,"Datacenter":§,"TaggedAddresses":{"lan":§},"Meta":{§:§}}]"#
    ),
    ("/v1/catalog/services", "{§:[§]}"), ("/v1/kv/?keys", "[§]"),
    ("/v1/kv/", #"[{"Key":§,"Value":"\#(Base64.encode(Array(value.utf8)))","Session":§}]"#),
    ("/v1/agent/members", #"[{"Name":§,"Addr":§,"Port":1,"Tags":{"role":"node","dc":§,"build":§,§:§},"Status":1}]"#),
    ("/v1/agent/self", #"{"Config":{"NodeName":§},"Stats":{§:{§:§}}}"#),
    (
      "/v1/agent/checks",
      #"{"_node_maintenance":{"Node":§,"Notes":§},"_service_maintenance:a":{"ServiceID":§,"Notes":§}}"#
    ),
    ("/v1/config/", #"[{"Kind":"service-defaults","Name":§}]"#),
    ("/v1/connect/intentions/match", #"{"db":[{"SourceName":§,"DestinationName":§,"Action":"allow"}]}"#),
    (
      "/v1/connect/intentions/exact",
      #"{"ID":§,"SourceName":§,"DestinationName":§,"Action":"allow","Description":§,"Meta":{§:§}}"#
    ),
    ("/v1/connect/intentions", #"[{"ID":§,"SourceName":§,"DestinationName":§,"Action":"allow"}]"#),
    ("/v1/acl/policies", #"[{"ID":§,"Name":§,"Description":§,"Datacenters":[§]}]"#),
    ("/v1/acl/roles", #"[{"ID":§,"Name":§,"Description":§,"Policies":[{"ID":§,"Name":§}]}]"#),
    (
      "/v1/acl/tokens",
      #"[{"AccessorID":§,"SecretID":§,"Description":§,"ServiceIdentities":[{"ServiceName":§,"Datacenters":[§]}]}]"#
    ),
    ("/v1/acl/auth-methods", #"[{"Name":§,"Type":§,"DisplayName":§,"Description":§}]"#),
    ("/v1/acl/binding-rules", #"[{"ID":§,"AuthMethod":§,"Description":§,"BindName":§,"Selector":§}]"#),
    ("/v1/acl/templated-policies", #"{§:{"TemplateName":§}}"#),
    (
      "/v1/operator/raft/configuration",
      #"{"Servers":[{"ID":§,"Node":§,"Address":§,"Leader":true,"Voter":true,"ProtocolVersion":§,"LastIndex":1}],"Index":1}"#
    ),
    (
      "/v1/operator/autopilot/state", #"{"Healthy":true,"Leader":§,"Voters":[§],"Servers":{§:{"Name":§,"Meta":{§:§}}}}"#
    ),
    ("/v1/operator/diagnose", #"{"Status":"warning","Findings":[{"Check":§,"Finding":§,"Remedy":§}]}"#),
    ("/v1/agent/requests", #"{"Clients":[{"Address":§,"Route":§}],"Slow":[{"Path":§}]}"#),
    (
      "/v1/internal/ui/nodes",
      #"[{"Node":"n","Services":[{"ID":§}],"Checks":[{"CheckID":"serfHealth","Status":"critical"}]}]"#
    ),
    ("/v1/operator/keyring", #"[{"Datacenter":§,"Keys":{§:1},"PrimaryKeys":{§:1},"NumNodes":1}]"#),
    (
      "/v1/agent/connect/proxies",
      #"[{"ID":§,"Service":§,"Kind":§,"Problems":[§],"Resources":[{"Type":§,"Count":1,"Refused":[§],"Refusal":§}]}]"#
    ),
  ]

  @Test(arguments: [
    "catalog datacenters", "catalog nodes", "catalog nodes -detailed", "catalog services", "catalog services -tags",
    "kv get -keys", "kv get -recurse", "kv get -recurse -detailed", "kv get -detailed a", "members",
    "members -detailed",
    "info", "maint", "config list -kind=service-defaults", "intention list", "intention match db", "intention get a b",
    "acl policy list", "acl role list", "acl token list", "acl auth-method list", "acl binding-rule list",
    "acl templated-policy list", "operator raft list-peers", "operator autopilot state", "keyring -list",
    "connect proxies", "operator diagnose", "operator requests", "catalog doctor",
  ])
  func `A list shows names and nothing else`(_ command: String) async throws {
    let server = try AnsweringServer { path in
      let name = Dynamic.string(Self.name).json
      return Self.answers.first { path.hasPrefix($0.path) }?.body.replacing("§", with: name)
    }
    defer { server.close() }
    let (shown, err) = try await runBinary(command, agent: server.address)
    #expect(shown.contains("FORGED") && shown.contains("\\u001b[31m"), "\(shown) \(err.prefix(300))")
    #expect(shown.unicodeScalars.allSatisfy { !$0.acts || $0 == "\n" || $0 == "\t" }, "\(shown.debugDescription)")
    #expect(
      !shown.split(separator: "\n").contains { $0.drop { $0 == " " || $0 == "\t" }.hasPrefix("FORGED") }, "\(shown)")
  }

  @Test func `The value of one key is printed as it is`() async throws {
    let server = try AnsweringServer { _ in
      #"[{"Key":"a","Value":"\#(Base64.encode(Array(Self.value.utf8)))"}]"#
    }
    defer { server.close() }
    #expect(try await runBinary("kv get a", agent: server.address).out == Self.value + "\n")
  }

  @Test func `JSON stays what it is`() async throws {
    let name = Dynamic.string(Self.name).json
    let server = try AnsweringServer { _ in "[{\"ID\":\"1\",\"Name\":\(name)}]" }
    defer { server.close() }
    let out = try await runBinary("acl policy list -format=json", agent: server.address).out
    let read = try Dynamic(json: Array(out.utf8))
    #expect(read.array?.first?["Name"]?.string == Self.name)
  }

  @Test func `Lines keep what is put into them`() {
    let captured = CapturedConsole()
    captured.console.out("Deleted: \("a\nb\u{1B}") and\nmore")
    captured.console.out(Lines.join(["a\nb", "\tc"]))
    #expect(captured.out == "Deleted: a\\nb\\u001b and\nmore\na\\nb\n\tc\n")
  }
}
