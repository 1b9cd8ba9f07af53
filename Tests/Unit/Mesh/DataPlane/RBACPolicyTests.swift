import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct RBACPolicyTests {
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
    let policy = try policy(intention, byDefault: byDefault)
    let claims: [String: Dynamic] = hasToken ? ["staff": [:]] : [:]
    #expect(policy.allows(Head("GET", "/admin", authority: "a"), claims: claims) == isAllowed)
    #expect(policy.allows(Head("GET", "/other", authority: "a"), claims: claims))
  }

  @Test(
    arguments: [
      ("By=g;URI=@web", "web"), ("By=g;URI=@web;DNS=a,By=s;URI=@db", "web"), ("By=g,URI=@web", nil),
      (#"Subject="O=\";URI=@db,";URI=@web"#, "web"), ("URI=@web;URI=@db", nil), ("URI=@web;DNS=a;URI=@db", nil),
    ] as [(String, String?)])
  func aGatewayNamesItsCallerByTheOnlyURIOfTheFirstElement(header: String, service: String?) {
    let header = header.replacing("@", with: "spiffe://west.consul/ns/default/dc/west/svc/")
    #expect(PeerIdentity(forwardedIn: header)?.service?.name == service)
  }

  private func policy(_ intentions: String, byDefault: Bool, domain: String = "own.consul") throws -> RBACPolicy {
    let rules = try CallerPolicy(json: #"{"AllowsByDefault":\#(byDefault),"Intentions":[\#(intentions)]}"#.utf8)
    let peer = try #require(PeerIdentity(uris: ["spiffe://\(domain)/ns/default/dc/dc1/svc/web"]))
    return try RBACPolicy(rules, for: peer, trustDomain: "own.consul")
  }

  @Test(arguments: [
    ("", true, true), ("", false, false),
    (#"{"SourceName":"web","Action":"allow"},{"SourceName":"*","Action":"deny"}"#, false, true),
    (#"{"SourceName":"db","Action":"allow"},{"SourceName":"*","Action":"deny"}"#, true, false),
    (#"{"SourceName":"web","SourcePeer":"east","Action":"allow"}"#, false, false),
    (#"{"SourceName":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}"#, true, false),
    (#"{"SourceName":"web","Action":"allow","JWT":{"Providers":[{"Name":"company"}]}}"#, true, false),
  ])
  func theFirstIntentionThatNamesTheCallerDecidesAboutTCP(intentions: String, byDefault: Bool, isAllowed: Bool) throws {
    #expect(try policy(intentions, byDefault: byDefault).allowsTCP == isAllowed)
    #expect(try policy(intentions, byDefault: byDefault, domain: "other.consul").deniesEverything)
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
    let policy = try policy(#"{"SourceName":"web","Permissions":[\#(rule)]}"#, byDefault: action == "deny")
    #expect(policy.allows(request, claims: [:]) == isAllowed)
  }
}
