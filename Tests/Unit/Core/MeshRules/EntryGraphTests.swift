import Model
import ProconsulMeshRules
import Testing

/// Rejected changes, with their messages.
@Suite struct EntryGraphTests {
  struct Case: CustomTestStringConvertible, Sendable {
    let before: [String]
    /// The JSON of an entry, or `kind/name` for a deletion.
    let change: String
    /// "" for an accepted change.
    let refusal: String

    init(_ before: [String], _ change: String, _ refusal: String = "") {
      self.before = before
      self.change = change
      self.refusal = refusal
    }

    var testDescription: String { refusal.isEmpty ? change : refusal }
  }

  static func check(_ text: String, in entries: StoredEntries) throws {
    try EntryGraph.check(change(text), in: entries, datacenter: "dc1")
  }

  static func change(_ text: String) throws -> ConfigEntryChange {
    if text.hasPrefix("{") { return .put(try StoredEntries.parse(text)) }
    let parts = text.split(separator: "/").map(String.init)
    return .delete(try #require(ConfigEntryKind(rawValue: parts[0])), name: parts[1])
  }

  private func expectOutcome(_ example: Case) throws {
    let entries = try StoredEntries(example.before)
    if example.refusal.isEmpty {
      try Self.check(example.change, in: entries)
    } else {
      #expect(throws: ConfigEntryError(example.refusal)) { try Self.check(example.change, in: entries) }
    }
  }

  // MARK: Chains

  static let splitWeb = Texts.splitter("web", #"{"Weight": 50}, {"Weight": 50, "Service": "a"}"#)
  static let httpWeb = [Texts.defaults("web", "http"), Texts.defaults("a", "http")]
  static let routeX = Texts.router("x", #"{"Destination": {"Service": "y"}}"#)
  static let failF = Texts.resolver("f", #""Failover": {"*": {"Service": "g", "ServiceSubset": "v3"}}"#)
  static let subsetG = Texts.resolver("g", #""Subsets": {"v3": {}}"#)

  static func inconsistent(_ chain: String, _ service: String, _ is: String, _ expected: String) -> String {
    "\"\(chain)\" leads to \"\(service)\", whose protocol \"\(`is`)\" differs from \"\(expected)\"; give "
      + "both the same Protocol in their service-defaults"
  }
  static func noRouting(_ chain: String) -> String {
    "routers and splitters need HTTP, but \"\(chain)\" has protocol \"tcp\"; "
      + "set its Protocol to http, http2 or grpc first. If it has no service-defaults yet, write "
      + #"{"Kind": "service-defaults", "Name": "\#(chain)", "Protocol": "http"}"#
  }
  static func noSubset(_ service: String, _ subset: String) -> String {
    "\"\(service)\" has no subset \"\(subset)\"; define it in the service-resolver of that service"
  }

  static let chains: [Case] = [
    Case([], splitWeb, noRouting("web")),
    Case([], routeX, noRouting("x")),
    Case([Texts.defaults("web", "http")], splitWeb, inconsistent("web", "a", "tcp", "http")),
    Case(
      [Texts.defaults("web", "http"), Texts.defaults("a", "http2")], splitWeb,
      inconsistent("web", "a", "http2", "http")),
    Case(httpWeb, splitWeb),
    Case(httpWeb, Texts.splitter("web", #"{"Weight": 100, "ServiceSubset": "v1"}"#), noSubset("web", "v1")),
    Case(httpWeb + [splitWeb], Texts.defaults("a", "tcp"), inconsistent("web", "a", "tcp", "http")),
    Case(httpWeb + [splitWeb], "service-defaults/a", inconsistent("web", "a", "tcp", "http")),
    Case(httpWeb + [splitWeb], "service-defaults/web", inconsistent("web", "a", "http", "tcp")),
    Case(
      httpWeb + [splitWeb], Texts.splitter("a", #"{"Weight": 50}, {"Weight": 50, "Service": "web"}"#),
      "splitters form a loop: [splitter:a.default.default -> splitter:web.default.default -> "
        + "splitter:a.default.default]; remove one of the splits"),
    Case(
      [Texts.resolver("b", #""Redirect": {"Service": "c"}"#), Texts.resolver("c", #""Redirect": {"Service": "d"}"#)],
      Texts.resolver("d", #""Redirect": {"Service": "b"}"#),
      "resolver redirects form a loop: [d.default.default.dc1 -> b.default.default.dc1 -> "
        + "c.default.default.dc1 -> d.default.default.dc1]; remove one of them"),
    Case([], Texts.resolver("d", #""Redirect": {"Service": "d"}"#)),
    Case([], failF, noSubset("g", "v3")),
    Case([subsetG], failF),
    Case([subsetG, failF], "service-resolver/g", noSubset("g", "v3")),
    Case([subsetG, failF], Texts.resolver("g", #""Subsets": {"v4": {}}"#), noSubset("g", "v3")),
    Case(httpWeb, Texts.resolver("h", #""Redirect": {"Service": "web"}"#), inconsistent("h", "web", "http", "tcp")),
    Case([Texts.proxyDefaults("grpc")], routeX),
    Case([Texts.proxyDefaults("grpc"), routeX], "proxy-defaults/global", noRouting("x")),
    Case([Texts.proxyDefaults("grpc")], "proxy-defaults/global"),
    Case(
      [Texts.proxyDefaults("http"), routeX, Texts.splitter("y", #"{"Weight": 100, "Service": "z"}"#)],
      Texts.defaults("z", "tcp"), inconsistent("x", "z", "tcp", "http")),
    Case(
      [#"{"Kind": "service-defaults", "Name": "ext", "ExternalSNI": "e.example.com"}"#],
      Texts.resolver("ext", #""Subsets": {"v1": {}}"#),
      "\"ext\" is outside the mesh, so its resolver cannot have subsets; remove either that or the service's "
        + "ExternalSNI"),
    Case(
      [#"{"Kind": "service-defaults", "Name": "ext", "ExternalSNI": "e.example.com"}"#],
      Texts.resolver("ext", #""Failover": {"*": {"Datacenters": ["dc2"]}}"#),
      "\"ext\" is outside the mesh, so its resolver cannot have failover; remove either that or the "
        + "service's ExternalSNI"),
    Case(
      [#"{"Kind": "service-defaults", "Name": "ext", "ExternalSNI": "e.example.com"}"#],
      Texts.resolver("ext", #""Redirect": {"Service": "web"}"#),
      "\"ext\" is outside the mesh, so its resolver cannot have redirects; remove either that or the "
        + "service's ExternalSNI"),
    Case(
      [Texts.resolver("ext", #""Subsets": {"v1": {}}"#)],
      #"{"Kind": "service-defaults", "Name": "ext", "ExternalSNI": "e.example.com"}"#,
      "\"ext\" is outside the mesh, so its resolver cannot have subsets; remove either that or the service's "
        + "ExternalSNI"),
  ]

  @Test(arguments: chains)
  func aChangeMayNotBreakAChain(_ example: Case) throws { try expectOutcome(example) }

  // MARK: Exports

  static func export(_ service: String, to consumer: String = #"{"Peer": "east"}"#) -> String {
    #"{"Kind": "exported-services", "Name": "default", "#
      + #""Services": [{"Name": "\#(service)", "Consumers": [\#(consumer)]}]}"#
  }
  static let far = Texts.resolver("far", #""Redirect": {"Datacenter": "dc2"}"#)

  static let exports: [Case] = [
    Case(
      [export("web")], Texts.resolver("web", #""Redirect": {"Datacenter": "dc2"}"#),
      "\"web\" is exported to a peer and must resolve locally; remove the cross-datacenter resolver redirect"),
    Case(
      [export("web")], Texts.resolver("web", #""Redirect": {"Service": "api", "Peer": "west"}"#),
      "\"web\" is exported to a peer and must resolve locally; remove the cross-peer resolver redirect"),
    Case(
      [export("web")], Texts.resolver("web", #""Failover": {"*": {"Datacenters": ["dc2"]}}"#),
      "\"web\" is exported to a peer and must resolve locally; remove the cross-datacenter failover"),
    Case(
      [export("web")], Texts.resolver("web", #""Failover": {"*": {"Targets": [{"Datacenter": "dc2"}]}}"#),
      "\"web\" is exported to a peer and must resolve locally; remove the cross-datacenter failover"),
    Case([export("web")], Texts.resolver("web", #""Failover": {"*": {"Targets": [{"Peer": "west"}]}}"#)),
    Case(
      [export("web")], Texts.resolver("web", #""Redirect": {"Service": "other"}"#),
      "peers that import \"web\" over \"tcp\" would not trust the new target \"other.default.default.dc1\"; "
        + "use an HTTP protocol, or end the export first"),
    Case([export("web"), Texts.proxyDefaults("http")], Texts.resolver("web", #""Redirect": {"Service": "other"}"#)),
    Case([export("web")], Texts.resolver("web", #""Subsets": {"v1": {}}, "DefaultSubset": "v1""#)),
    Case(
      [far], export("far"),
      "\"far\" is exported to a peer and must resolve locally; remove the cross-datacenter resolver redirect"),
    Case(
      [far], export("*"),
      "\"far\" is exported to a peer and must resolve locally; remove the cross-datacenter resolver redirect"),
    Case(
      [export("*")], far,
      "\"far\" is exported to a peer and must resolve locally; remove the cross-datacenter resolver redirect"),
    Case([far], export("web")),
    Case([export("web")], Texts.resolver("web", #""Failover": {"*": {"Service": "other"}}"#)),
    Case([Texts.resolver("web", #""Redirect": {"Service": "other"}"#)], export("web")),
    Case(
      [export("web"), Texts.resolver("web", #""Redirect": {"Service": "other"}"#)],
      Texts.resolver("other", #""Redirect": {"Service": "third"}"#),
      "peers that import \"web\" over \"tcp\" would not trust the new target \"third.default.default.dc1\"; "
        + "use an HTTP protocol, or end the export first"),
    Case(
      [export("web"), Texts.proxyDefaults("http"), far, Texts.router("api", #"{"Destination": {"Service": "far"}}"#)],
      Texts.splitter("web", #"{"Weight": 100, "Service": "api"}"#)),
    Case(
      [export("web"), Texts.proxyDefaults("http"), far],
      Texts.router("web", #"{"Destination": {"Service": "far"}}"#),
      "\"web\" is exported to a peer and must resolve locally; remove the cross-datacenter resolver redirect"),
  ]

  @Test(arguments: exports)
  func whatIsExportedHasToBeHere(_ example: Case) throws { try expectOutcome(example) }

  // MARK: Gateways and intentions

  static func ingress(_ `protocol`: String, _ service: String) -> String {
    #"{"Kind": "ingress-gateway", "Name": "gw", "Listeners": [{"Port": 80, "Protocol": "\#(`protocol`)", "#
      + #""Services": [{"Name": "\#(service)"}]}]}"#
  }
  static let permissions =
    #"{"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "#
    + #""Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/v1/"}}]}]}"#
  static let tokens =
    #"{"Kind": "service-intentions", "Name": "web", "JWT": {"Providers": [{"Name": "okta"}, {"Name": "absent"}]}, "#
    + #""Sources": [{"Name": "*", "Permissions": [{"JWT": {"Providers": [{"Name": "gone"}, {"Name": "absent"}]}}]}]}"#
  static let provider = #"{"Kind": "jwt-provider", "Name": "okta"}"#
  static let permissive = #"{"Kind": "service-defaults", "Name": "web", "MutualTLSMode": "permissive"}"#
  static let mismatch =
    "intentions with Permissions need HTTP, but \"api\" has protocol \"tcp\"; "
    + "set its Protocol to http, http2 or grpc first. If it has no service-defaults yet, write "
    + #"{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}"#
  static func listens(_ is: String, _ expected: String) -> String {
    "\"a\" has protocol \"\(`is`)\", but its ingress listener has \"\(expected)\"; give both the same Protocol"
  }

  static let others: [Case] = [
    Case([Texts.proxyDefaults("http")], ingress("grpc", "a"), listens("http", "grpc")),
    Case([Texts.proxyDefaults("http")], ingress("", "a"), listens("http", "tcp")),
    Case([Texts.proxyDefaults("http")], ingress("http", "a")),
    // A TCP listener takes any service, but no routers or splitters.
    Case([ingress("tcp", "a")], Texts.defaults("a", "http")),
    Case(
      [ingress("tcp", "a"), Texts.defaults("a", "http")], Texts.router("a", ""), listens("http", "tcp")),
    Case([], ingress("http", "*")),
    Case([Texts.defaults("a", "http"), ingress("http", "a")], "service-defaults/a", listens("tcp", "http")),
    Case([Texts.proxyDefaults("http"), ingress("http", "a")], "proxy-defaults/global", listens("tcp", "http")),
    Case(
      [ingress("tcp", "a")], #"{"Kind": "terminating-gateway", "Name": "gw"}"#,
      "this \"terminating-gateway\" cannot be named \"gw\", because an entry of kind \"ingress-gateway\" is; "
        + "choose another name, or delete that entry"),
    Case(
      [#"{"Kind": "terminating-gateway", "Name": "gw"}"#], ingress("tcp", "a"),
      "this \"ingress-gateway\" cannot be named \"gw\", because an entry of kind \"terminating-gateway\" is; "
        + "choose another name, or delete that entry"),
    Case([], permissions, mismatch),
    Case([Texts.defaults("api", "http")], permissions),
    Case([Texts.defaults("api", "http"), permissions], "service-defaults/api", mismatch),
    Case([Texts.defaults("api", "http"), permissions], Texts.defaults("api", "tcp"), mismatch),
    Case([Texts.proxyDefaults("http"), permissions], "proxy-defaults/global", mismatch),
    Case(
      [Texts.defaults("web", "http"), provider], tokens,
      "2 errors occurred:\n\t* there is no jwt-provider named absent; write that entry first\n\t* there is "
        + "no jwt-provider named gone; write that entry first\n\n"),
    Case(
      [provider, tokens], "jwt-provider/okta",
      "the jwt-provider okta is in use; first remove it from the intentions of web"),
    Case([provider], "jwt-provider/okta"),
    Case(
      [], permissive,
      "the mesh does not allow permissive mutual TLS; first set AllowEnablingPermissiveMutualTLS in the mesh "
        + "entry"),
    Case([#"{"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": true}"#], permissive),
  ]

  @Test(arguments: others)
  func gatewaysAndIntentionsRequireTheRightProtocol(_ example: Case) throws { try expectOutcome(example) }
}
