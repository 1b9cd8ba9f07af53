import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct LegacyRulesTests {
  static let cases: [(before: String, after: String)] = [
    ("", ""),
    (#"key "a" { policy = "read" }"#, #"key_prefix "a" { policy = "read" }"#),
    (#""key" "a" { policy = "read" }"#, #""key_prefix" "a" { policy = "read" }"#),
    (#"Query "a" { policy = "read" }"#, #"Query_prefix "a" { policy = "read" }"#),
    (#"keyring = "read""#, #"keyring = "read""#),
    (
      """
      # key "a" {
      agent "key" { policy = "write" } // node
      /* event "a" { */ event "}" {
        policy = "read" # }
      }
      operator = "write"
      service "\\"" { policy = "deny" intentions = "read" }
      session "" { policy = "read" }
      """,
      """
      # key "a" {
      agent_prefix "key" { policy = "write" } // node
      /* event "a" { */ event_prefix "}" {
        policy = "read" # }
      }
      operator = "write"
      service_prefix "\\"" { policy = "deny" intentions = "read" }
      session_prefix "" { policy = "read" }
      """
    ),
    (
      #"{"key": {"key": {"policy": "read"}}, "operator": "read", "node": [{"": {"policy": "deny"}}]}"#,
      #"{"key_prefix": {"key": {"policy": "read"}}, "operator": "read", "node_prefix": [{"": {"policy": "deny"}}]}"#
    ),
    // What does not end is no HCL afterwards, either.
    (#"key "a"#, #"key_prefix "a"#), (#"key "a" { /* "#, #"key_prefix "a" { /* "#), ("}}", "}}"),
  ]

  @Test(arguments: cases.indices) func namesStandForAllThatBeginWithThem(place: Int) {
    #expect(LegacyRules.translated(Self.cases[place].before) == Self.cases[place].after)
  }

  @Test func rulesOfATokenAreNoPartOfJSON() throws {
    var token = ACLToken()
    token.ownRules = "x"
    #expect(!token.json.contains("Rules"))
    #expect(try ACLToken(messagePack: token.messagePack).ownRules == "x")
    #expect(throws: DecodingError.unknownField(path: "", name: "Rules")) {
      try ACLToken(json: #"{"Rules": "x"}"#.utf8, DecodingContext(refusesUnknown: true))
    }
  }
}
