import Basics
import Model
import ProconsulProxySpec
import ProconsulTelemetry
import Testing

@testable import ProconsulDataPlane

@Suite struct RuleTests {
  @Test(
    arguments: [
      ("/a/b.c", "/a/b.c"), ("/a/../b", "/b"), ("/../../b", "/b"), ("/a/%2e%2E/b", "/b"), ("/a/.", "/a/"),
      ("/a/..", "/"),
      (#"/a\..\b"#, "/b"), ("/%61dmin", "/admin"), ("/a%2Fb", "/a%2Fb"), ("/a//b", "/a//b"), ("/%%32%65", "/%252e"),
      ("/.well-known", "/.well-known"), ("/a%00", nil), ("/x/..;/admin", "/admin"), ("/x/%2e%2e;a=b/admin", "/admin"),
      ("/.;/admin", "/admin"), ("/a;b/...;/c", "/a;b/...;/c"),
    ] as [(String, String?)])
  func pathsAreNormalized(written: String, judged: String?) {
    let request = Head("GET", written, authority: "a")
    #expect((RequestNormalization().apply(to: request) == .passes ? request.path : nil) == judged)
  }

  @Test(arguments: [
    (#"{"MergeSlashes":true}"#, RequestNormalization.Outcome.passes, "/a%2f..%2fb"),
    (#"{"PathWithEscapedSlashesAction":"UNESCAPE_AND_FORWARD"}"#, .passes, "//b"),
    (#"{"PathWithEscapedSlashesAction":"UNESCAPE_AND_REDIRECT"}"#, .isRedirected, "/b"),
    (#"{"PathWithEscapedSlashesAction":"REJECT_REQUEST"}"#, .isRejected, "//a%2f..%2fb"),
    (#"{"HeadersWithUnderscoresAction":"REJECT_REQUEST"}"#, .isRejected, "//a%2f..%2fb"),
  ])
  func theMeshEntryDecidesAboutSlashesAndUnderscores(
    settings: String, outcome: RequestNormalization.Outcome, path: String
  ) throws {
    let request = Head("GET", "//a%2f..%2fb", authority: "a", ["x_y": "1"])
    #expect(try RequestNormalization(json: settings.utf8).apply(to: request) == outcome)
    #expect(request.path == path)
  }

  @Test(arguments: [
    ("/a/..%2fb", "", false), ("/a%2F..", "", false), ("/a/%2e%2e%5Cb", "", false), ("/a/..%3b/b", "", false),
    ("/a%2f./b", "", false), ("/a%2Fb", "", true), ("/a..%2f..b", "", true), ("/a/..%2fb", "KEEP_UNCHANGED", true),
    ("/a/..%3b/b", "KEEP_UNCHANGED", false), ("/a/..%2fb", "UNESCAPE_AND_FORWARD", true),
  ])
  func hiddenDotSegmentsAreRefusedWherePathsDecide(path: String, action: String, passes: Bool) {
    var normalization = RequestNormalization()
    normalization.pathWithEscapedSlashesAction = action
    #expect((normalization.apply(to: Head("GET", path, authority: "a"), goesByPaths: true) == .passes) == passes)
    #expect(normalization.apply(to: Head("GET", path, authority: "a")) == .passes)
  }

  @Test(arguments: [
    ("allow", true, false, false), ("allow", false, false, false), ("allow", true, true, true),
    ("allow", false, true, true), ("deny", true, true, false), ("deny", true, false, true),
    ("deny", false, false, false),
  ])
  func aWiderPermissionDoesNotCoverWhatNeedsAToken(action: String, byDefault: Bool, hasToken: Bool, isAllowed: Bool)
    throws
  {
    let intention = """
      {"SourceName": "web", "Permissions": [
        {"Action": "\(action)", "HTTP": {"PathPrefix": "/admin"}, "JWT": {"Providers": [{"Name": "staff"}]}},
        {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}
      """
    let grant = try grant(intention, byDefault: byDefault)
    let claims: [String: Dynamic] = hasToken ? ["staff": [:]] : [:]
    #expect(grant.allows(Head("GET", "/admin", authority: "a"), claims: claims) == isAllowed)
    #expect(grant.allows(Head("GET", "/other", authority: "a"), claims: claims))
  }

  private func grant(_ intentions: String, byDefault: Bool, domain: String = "own.consul") throws -> Grant {
    let policy = try CallerPolicy(json: #"{"AllowsByDefault":\#(byDefault),"Intentions":[\#(intentions)]}"#.utf8)
    return try policy.grant(
      for: #require(Caller(uris: ["spiffe://\(domain)/ns/default/dc/dc1/svc/web"])), trustDomain: "own.consul")
  }

  @Test(arguments: [
    ("", true, true), ("", false, false),
    (#"{"SourceName":"web","Action":"allow"},{"SourceName":"*","Action":"deny"}"#, false, true),
    (#"{"SourceName":"db","Action":"allow"},{"SourceName":"*","Action":"deny"}"#, true, false),
    (#"{"SourceName":"web","SourcePeer":"east","Action":"allow"}"#, false, false),
    (#"{"SourceName":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}"#, true, false),
    (#"{"SourceName":"web","Action":"allow","JWT":{"Providers":[{"Name":"company"}]}}"#, true, false),
  ])
  func theFirstIntentionThatNamesTheCallerDecidesAboutBytes(intentions: String, byDefault: Bool, isAllowed: Bool) throws
  {
    #expect(try grant(intentions, byDefault: byDefault).allowsBytes == isAllowed)
    #expect(try grant(intentions, byDefault: byDefault, domain: "other.consul").allowsNothing)
  }

  @Test(
    arguments: [
      ("deny", false, ["admin"], false), ("deny", false, ["x", "admin"], false), ("deny", false, ["x"], true),
      ("allow", false, ["admin"], true), ("allow", false, ["x", "admin"], false), ("allow", false, [], false),
      ("deny", true, [], false), ("deny", true, ["admin", "x"], false), ("allow", true, ["x, admin"], false),
      ("allow", true, ["x"], true),
    ] as [(String, Bool, [String], Bool)])
  func repeatingOrOmittingAHeaderGainsNothing(action: String, isInverted: Bool, values: [String], isAllowed: Bool)
    throws
  {
    let rule = #"{"Action":"\#(action)","HTTP":{"Header":[{"Name":"X-Role","Exact":"admin","Invert":\#(isInverted)}]}}"#
    let request = Head("GET", "/", authority: "a")
    for value in values { request.headers.add("x-role", value) }
    let grant = try grant(#"{"SourceName":"web","Permissions":[\#(rule)]}"#, byDefault: action == "deny")
    #expect(grant.allows(request, claims: [:]) == isAllowed)
  }

  @Test(arguments: [
    (#"{"PathExact":"/Shop/cart"}"#, true), (#"{"PathPrefix":"/shop"}"#, false),
    (#"{"PathPrefix":"/shop","CaseInsensitive":true}"#, true), (#"{"PathRegex":"/Shop|/x"}"#, false),
    (#"{"PathRegex":"/S.*t"}"#, true), (#"{"Methods":["PUT"]}"#, false),
    (#"{"QueryParam":[{"Name":"b","Exact":"2"}]}"#, true),
    (#"{"QueryParam":[{"Name":"c","Present":true}]}"#, false), (#"{"Header":[{"Name":"Host","Suffix":".com"}]}"#, true),
    (#"{"Header":[{"Name":"x","Present":true,"Invert":true}]}"#, true),
  ])
  func routesMatchRequests(match: String, holds: Bool) throws {
    let request = Head("GET", "/Shop/cart?a&b=2", authority: "example.com")
    #expect(try RequestMatch(ServiceRouteHTTPMatch(json: match.utf8)).holds(request) == holds)
  }

  @Test func theMostSpecificHostWins() {
    let found = ["*", "web.*", "*.com", "*.example.com", "web.example.com"].compactMap {
      closeness(of: $0, to: "web.example.com")
    }
    #expect(Set(found).count == 5 && found == found.sorted())
    #expect(closeness(of: "*.example.com", to: "example.com") == nil)
  }

  @Test(arguments: [
    (["traceparent": "00-000000000000000000000000000000a1-00000000000000b2-01"], true),
    (["b3": "00000000000000a1-00000000000000b2-0"], false),
    (["x-b3-traceid": "00000000000000a1", "x-b3-spanid": "00000000000000b2", "x-b3-sampled": "1"], true),
  ])
  func tracesGoOnInBothFormats(given: [String: String], isSampled: Bool) {
    var (headers, random) = ([:] as Headers, SeededRandom(seed: 1))
    for (name, value) in given { headers.add(name, value) }
    let context = TraceContext(continuing: headers, sampleRatio: isSampled ? 0 : 1, &random)
    context.write(to: &headers)
    #expect(headers["traceparent"] == "00-000000000000000000000000000000a1-\(context.spanID)-0\(isSampled ? 1 : 0)")
    #expect(headers["x-b3-parentspanid"] == "00000000000000b2")
  }
}
