import Model
import ProconsulMeshRules
import Testing

@Suite struct ServiceIntentionsRulesTests {
  /// The member `Sources` of an entry for `db`, and the reason for its rejection.
  static let refused: [Refusal] = [
    Refusal("[]", "Sources is empty; add a source, or delete the entry"),
    Refusal(#"[{"Action": "allow"}]"#, "Sources[0].Name is required"),
    Refusal(
      #"[{"Name": "w*", "Action": "allow"}]"#,
      "Sources[0].Name: '*' cannot be part of a name; use it alone, or name one service"),
    Refusal(#"[{"Name": "web"}]"#, "Sources[0].Action is missing or unknown; use allow or deny"),
    Refusal(#"[{"Name": "web", "Action": "permit"}]"#, "Sources[0].Action is missing or unknown; use allow or deny"),
    Refusal(
      #"[{"Name": "web", "Action": "allow", "Type": "external"}]"#, "Sources[0].Type is unknown; use consul, or omit it"
    ),
    Refusal(
      #"[{"Name": "web", "Action": "allow", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}}]}]"#,
      "Sources[0].Action conflicts with Permissions, which have their own actions; keep one"),
    Refusal(
      #"[{"Name": "web", "Action": "allow"}, {"Name": "web", "Action": "deny"}]"#,
      "Sources[1] repeats the source \"web\"; merge the two"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"HTTP": {"PathExact": "/"}}]}]"#,
      "Sources[0].Permissions[0].Action is missing or unknown; use allow or deny"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow"}]}]"#,
      "Sources[0].Permissions[0].HTTP is missing; describe the requests that the permission applies to"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {}}]}]"#,
      "Sources[0].Permissions[0].HTTP has no conditions; add a path, a header or methods"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "a"}}]}]"#,
      "Sources[0].Permissions[0].HTTP.PathExact \"a\" can never match; start it with '/'"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/a", "PathRegex": "/b"}}]}]"#,
      "Sources[0].Permissions[0].HTTP matches the path in several ways; keep one of PathPrefix, PathExact "
        + "and PathRegex"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"Header": [{"Exact": "a"}]}}]}]"#,
      "Sources[0].Permissions[0].HTTP.Header[0]: Name is required"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"Header": [{"Name": "a"}]}}]}]"#,
      "Sources[0].Permissions[0].HTTP.Header[0] needs a single condition; choose among Exact, Prefix, "
        + "Suffix, Contains, Regex and Present"),
    Refusal(
      #"""
      [{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"Header": [{"Name": "a", "Regex": "b",
      "IgnoreCase": true}]}}]}]
      """#,
      "Sources[0].Permissions[0].HTTP.Header[0]: IgnoreCase has no effect with Present or Regex; remove it"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"Methods": ["FETCH"]}}]}]"#,
      "Sources[0].Permissions[0].HTTP.Methods lists \"FETCH\", which is not an HTTP method; use GET, POST or "
        + "another standard one"),
    Refusal(
      #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"Methods": ["get", "GET"]}}]}]"#,
      "Sources[0].Permissions[0].HTTP.Methods lists \"GET\" twice; remove one"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) {
    #expect(preparation(of: #"{"Kind": "service-intentions", "Name": "db", "Sources": \#(row.body)}"#) == row.text)
  }

  @Test func `names are literal or a wildcard, and wildcards have no permissions`() {
    let permissions = #"[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}}]}]"#
    #expect(
      preparation(of: #"{"Kind": "service-intentions", "Name": "*", "Sources": \#(permissions)}"#)
        == "Sources[0].Permissions need a single destination; name a service in place of \"*\", or use Action")
    #expect(
      preparation(of: #"{"Kind": "service-intentions", "Name": "d*", "Sources": \#(permissions)}"#)
        == "Name: '*' cannot be part of a name; use it alone, or name one service")
    #expect(preparation(of: #"{"Kind": "service-intentions", "Sources": \#(permissions)}"#) == "Name is required")
  }

  @Test func `sources are in order of precedence, equal ones in the user's order`() throws {
    let sources =
      #"[{"Name": "*", "Action": "deny"}, {"Name": "b", "Action": "allow"}, {"Name": "a", "Action": "allow"}]"#
    for (name, precedences) in [("db", [9, 9, 8]), ("*", [6, 6, 5])] {
      let body = try json(#"{"Kind": "service-intentions", "Name": "\#(name)", "Sources": \#(sources)}"#)
      let entry = try #require(ConfigEntry(body: body).prepared().as(ServiceIntentions.self))
      #expect(entry.sources.map(\.name) == ["b", "a", "*"])
      #expect(entry.sources.map(\.precedence) == precedences)
    }
  }

  static let normalized: [Normalization] = [
    Normalization(
      #"""
      {"Kind": "service-intentions", "Name": "api", "Meta": {"owner": "sec"}, "Sources": [{"Name": "web",
      "Description": "fine grained", "Permissions": [{"Action": "deny", "HTTP": {"PathExact": "/admin",
      "Methods": ["delete", "PUT"]}}, {"Action": "allow", "HTTP": {"PathPrefix": "/v1", "Header": [{"Name": "x-a",
      "Exact": "b"}, {"Name": "x-c", "Prefix": "d", "Invert": true}, {"Name": "x-e", "Suffix": "f",
      "IgnoreCase": true}, {"Name": "x-g", "Contains": "h"}, {"Name": "x-i", "Regex": "j.*"}, {"Name": "x-k",
      "Present": true}]}}, {"Action": "allow", "HTTP": {"PathRegex": "/r/[0-9]+"}}]}, {"Name": "*",
      "Action": "deny"}]}
      """#,
      #"""
      {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Permissions": [{"Action": "deny",
      "HTTP": {"PathExact": "/admin", "Methods": ["DELETE", "PUT"]}}, {"Action": "allow", "HTTP": {
      "PathPrefix": "/v1", "Header": [{"Name": "x-a", "Exact": "b"}, {"Name": "x-c", "Prefix": "d",
      "Invert": true}, {"Name": "x-e", "Suffix": "f", "IgnoreCase": true}, {"Name": "x-g", "Contains": "h"}, {
      "Name": "x-i", "Regex": "j.*"}, {"Name": "x-k", "Present": true}]}}, {"Action": "allow", "HTTP": {
      "PathRegex": "/r/[0-9]+"}}], "Precedence": 9, "Type": "consul", "Description": "fine grained"}, {
      "Name": "*", "Action": "deny", "Precedence": 8, "Type": "consul"}], "Meta": {"owner": "sec"}}
      """#)
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
