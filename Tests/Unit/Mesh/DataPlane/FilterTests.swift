import Model
import NIOCore
import NIOEmbedded
import ProconsulJWTTestSupport
import ProconsulMeshRules
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

/// Runs heads through the filter chain of a listener, without connections.
@Suite struct FilterTests {
  private enum Outcome: Equatable {
    case forwarded, paused
    case responded(Int, location: String?)
    case rejected(Failure)
  }

  private let allowWeb = #"{"SourceName":"web","Action":"allow"}"#
  private let allowPublic = #"{"SourceName":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/public"}}]}"#

  private func get(_ target: String = "/", _ headers: Headers = [:]) -> Head {
    Head("GET", target, authority: "api", headers)
  }

  @discardableResult private func run(_ request: Head, through proxy: TestProxy, from service: String = "web") throws
    -> Outcome
  {
    let chain = try #require(proxy.worker.listeners[TestProxy.address]?.filterChains.first)
    let filters = try #require(chain.http)
    let connection = ConnectionInfo()
    connection.forwardedClientCert = "URI=\(service)"
    let info = StreamInfo(connection: connection, start: proxy.loop.now)
    let policy = chain.policy(for: PeerIdentity(uris: [TestCA.uri(of: service)]))
    return switch filters.run(request, info: info, policy: policy) {
    case .forward: .forwarded
    case .respond(let response): .responded(response.status, location: response.headers["location"])
    case .reject(let failure), .refuse(let failure, _): .rejected(failure)
    case .wait: .paused
    }
  }

  // MARK: Normalization and RBAC

  @Test(
    arguments: [
      ("/public/a", nil), ("/x/../public", nil), ("/admin", .denied), ("/public/../admin", .denied),
      ("/public/..%2fadmin", .malformed),
    ] as [(String, Failure?)])
  func `Intentions see the normalized path`(path: String, failure: Failure?) throws {
    let proxy = try TestProxy(.http1) { try $0.setIntentions(allowPublic) }
    #expect(try run(get(path), through: proxy) == (failure.map(Outcome.rejected) ?? .forwarded))
  }

  @Test func `An outbound path is left as it is`() throws {
    let request = get("/a/../b")
    try run(request, through: TestProxy(.http1))
    #expect(request.path == "/a/../b")
  }

  @Test func `Escaped slashes can be answered with a redirect`() throws {
    let proxy = try TestProxy(.http1) { snapshot in
      snapshot.chain.http?.normalization = RequestNormalization()
      snapshot.chain.http?.normalization?.pathWithEscapedSlashesAction = "UNESCAPE_AND_REDIRECT"
    }
    #expect(try run(get("/a%2fb?c"), through: proxy) == .responded(307, location: "/a/b?c"))
  }

  @Test func `An intention with an invalid regular expression denies`() throws {
    let proxy = try TestProxy(.http1) { snapshot in
      try snapshot.setIntentions(#"{"SourceName":"web","Permissions":[{"Action":"deny","HTTP":{"PathRegex":"("}}]}"#)
      snapshot.chain.callers?.allowsByDefault = true
    }
    #expect(try run(get(), through: proxy) == .rejected(.denied))
  }

  // MARK: Headers

  @Test(arguments: [(true, "URI=web"), (false, nil)] as [(Bool, String?)])
  func `A client cannot forge its certificate header`(isForwarded: Bool, value: String?) throws {
    let request = get("/", ["x-forwarded-client-cert": "URI=admin"])
    try run(request, through: TestProxy(.http1) { $0.chain.http?.tellsCaller = isForwarded })
    #expect(request.headers["x-forwarded-client-cert"] == value)
  }

  @Test func `The scheme and a request ID are added only where they are missing`() throws {
    let proxy = try TestProxy(.http1)
    let bare = get()
    let complete = get("/", ["x-request-id": "mine", "x-forwarded-proto": "https"])
    for request in [bare, complete] { try run(request, through: proxy) }
    let uuid = /[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}/
    #expect(bare.headers["x-request-id"]?.wholeMatch(of: uuid) != nil)
    #expect(bare.headers["x-forwarded-proto"] == "http")
    #expect(complete.headers.fields.map(\.value) == ["mine", "https"])
  }

  // MARK: Tracing

  private func tracingProxy(sampleRatio: Double) throws -> TestProxy {
    try TestProxy(.http1) { snapshot in
      snapshot.tracing = ProxyTracing()
      snapshot.tracing?.url = "http://192.0.2.9:9411"
      snapshot.tracing?.sampleRatio = sampleRatio
    }
  }

  @Test(arguments: [
    (["traceparent": "00-000000000000000000000000000000a1-00000000000000b2-01"], true),
    (["b3": "00000000000000a1-00000000000000b2-0"], false),
    (["x-b3-traceid": "00000000000000a1", "x-b3-spanid": "00000000000000b2", "x-b3-sampled": "1"], true),
  ])
  func `A trace continues in both formats`(given: [String: String], isSampled: Bool) throws {
    let request = get()
    for (name, value) in given { request.headers.add(name, value) }
    try run(request, through: tracingProxy(sampleRatio: isSampled ? 0 : 1))
    let span = try #require(request.headers["x-b3-spanid"])
    #expect(span != "00000000000000b2")
    #expect(request.headers["traceparent"] == "00-000000000000000000000000000000a1-\(span)-0\(isSampled ? 1 : 0)")
    #expect(request.headers["x-b3-parentspanid"] == "00000000000000b2")
  }

  @Test(arguments: [(1.0, [1, 9411]), (0.0, [1])])
  func `Sampled spans reach the collector with the next tick`(sampleRatio: Double, ports: [Int]) throws {
    let proxy = try tracingProxy(sampleRatio: sampleRatio)
    try proxy.request()
    proxy.requests.last?.respond()
    proxy.advance(by: Worker.tickInterval)
    #expect(proxy.requests.map(\.port) == ports)
  }

  // MARK: JWT

  private func jwtProxy() throws -> TestProxy {
    let provider = """
      {"Kind": "jwt-provider", "Name": "staff", "Issuer": "issuer", "Audiences": ["consul"], "ClockSkewSeconds": 30,
       "Forwarding": {"HeaderName": "X-User"},
       "JSONWebKeySet": {"Local": {"JWKS": "\(Base64.encode(TestIssuer.shared.keySet))"}}}
      """
    let proxy = try TestProxy(.http1) { snapshot in
      snapshot.tokenProviders = [try JWTProvider(json: provider.utf8)]
      try snapshot.setIntentions(#"{"SourceName":"web","Action":"allow","JWT":{"Providers":[{"Name":"staff"}]}}"#)
    }
    proxy.worker.shared.keySets.update(proxy.snapshot.tokenProviders)
    proxy.unixSeconds = TestIssuer.now.unixSeconds
    return proxy
  }

  @Test(
    arguments: [
      ("ES256", "user", 0, true), ("ES256", "user", 630, true), ("ES256", "user", 631, false),
      ("ES256", "iss", 0, false), ("ES256", "aud", 0, false), ("none", "user", 0, false),
    ] as [(String, String, Int64, Bool)])
  func `A token needs a signature, the issuer and the audience, and expires`(
    algorithm: String, changedClaim: String, age: Int64, isValid: Bool
  ) throws {
    let proxy = try jwtProxy()
    defer { proxy.worker.shared.keySets.update([]) }
    proxy.unixSeconds += age
    let claims = TestIssuer.claims(DynamicObject([(changedClaim, "other")]))
    let token = try TestIssuer.shared.token(claims, algorithm: algorithm)
    let request = get("/", ["authorization": "Bearer \(token)", "x-user": "forged"])
    #expect(try run(request, through: proxy) == (isValid ? .forwarded : .rejected(.denied)))
    #expect(request.headers["x-user"] == (isValid ? token.elements(separatedBy: ".")[1] : nil))
    #expect((request.headers["authorization"] == nil) == isValid)
  }

  // MARK: Rate limit

  private func limitedProxy(arguments: String = "", isInbound: Bool = true) throws -> TestProxy {
    let json = #"{"Name":"\#(LocalRateLimit.name)","Arguments":{"MaxTokens":2,"FillInterval":10\#(arguments)}}"#
    var limit = ProxyExtension()
    limit.settings = try EnvoyExtension(json: json.utf8)
    return try TestProxy(.http1) { snapshot in
      snapshot.extensions = [limit]
      if isInbound { try snapshot.setIntentions(allowWeb) }
    }
  }

  private func countForwarded(through proxy: TestProxy, from service: String = "web") throws -> Int {
    try (0..<5).count { _ in try run(get(), through: proxy, from: service) == .forwarded }
  }

  @Test(arguments: [
    ("", true, 2), ("", false, 5), (#","FilterEnabled":0"#, true, 5), (#","FilterEnforced":0"#, true, 5),
  ])
  func `The rate limit applies to inbound requests if it is enabled and enforced`(
    arguments: String, isInbound: Bool, forwarded: Int
  ) throws {
    #expect(try countForwarded(through: limitedProxy(arguments: arguments, isInbound: isInbound)) == forwarded)
  }

  @Test func `Tokens return with time, and neither denied requests nor a new configuration change their number`() throws
  {
    let proxy = try limitedProxy()
    #expect(try countForwarded(through: proxy, from: "stranger") == 0)
    #expect(try countForwarded(through: proxy) == 2)
    try proxy.reconfigure { $0.cluster.connectTimeout = .seconds(1) }
    proxy.advance(by: .seconds(10))
    #expect(try countForwarded(through: proxy) == 1)
  }

  // MARK: Mirroring and routing

  @Test(arguments: Wire.http, [100.0, 0.0])
  func `A mirror gets the complete request without the route's changes, and its response is ignored`(
    wire: Wire, percent: Double
  ) throws {
    let proxy = try TestProxy(wire) { snapshot in
      snapshot.addUpstream("shadow", wire, listeningOn: 9002, ports: [7])
      snapshot.chain.http?.builtIn.mirrorTo = "shadow"
      snapshot.chain.http?.builtIn.mirrorPercent = percent
      try snapshot.setHandling(#""PrefixRewrite":"/v2/""#)
    }
    let client = try proxy.request("POST", "/orders", ends: false)
    client.send(body: "order")
    let mirrored = percent > 0 ? ["/orders"] : []
    #expect(proxy.requests.compactMap(\.head?.path) == ["/v2/orders"] + mirrored)
    for copy in proxy.requests.dropFirst() {
      #expect(copy.port == 7 && copy.body == "order" && copy.head?.headers["x-consul-mirror"] == "true")
      copy.respond(500)
    }
    proxy.requests.first?.respond()
    #expect(client.status == 200 && proxy.worker.internalRequests.isEmpty)
  }

  @Test func `A route rewrites the prefix and the headers of the requests that it matches`() throws {
    let proxy = try TestProxy(.http1) { snapshot in
      snapshot.route.match = try ServiceRouteHTTPMatch(json: #"{"PathPrefix":"/old"}"#.utf8)
      try snapshot.setHandling(#""PrefixRewrite":"/new","RequestHeaders":{"Set":{"X-A":"1"},"Remove":["X-B"]}"#)
    }
    let request = get("/old/x?y", ["x-a": "0", "x-b": "0"])
    #expect(try run(request, through: proxy) == .forwarded)
    #expect(request.target == "/new/x?y" && request.headers["x-envoy-original-path"] == "/old/x?y")
    #expect(request.headers["x-a"] == "1" && request.headers["x-b"] == nil)
    #expect(try run(get("/other"), through: proxy) == .rejected(.noRoute))
  }

  @Test func `A generated cookie keeps a client at its instance`() throws {
    let proxy = try TestProxy(.http1, instances: 8) { snapshot in
      let policy = #"{"Field":"cookie","FieldValue":"sticky","CookieConfig":{"Session":true}}"#
      snapshot.route.hashPolicies = [try HashPolicy(json: policy.utf8)]
      snapshot.cluster.loadBalancer?.policy = "ring_hash"
    }
    let first = try proxy.request()
    proxy.requests.last?.respond()
    let cookie = try #require(first.head?.headers["set-cookie"]).cut(at: ";").before
    for _ in 0..<5 { try proxy.request(headers: ["cookie": cookie]) }
    #expect(proxy.requests.count == 6 && Set(proxy.requests.map(\.port)).count == 1)
  }
}
