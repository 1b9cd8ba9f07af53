import CryptoExtras
import Model
import ProconsulJWTTestSupport
import Testing

@testable import ProconsulAuthentication
@testable import ProconsulOutbound

@Suite struct OIDCMethodTests {
  private let issuer = TestIssuer.shared
  private let now = TestIssuer.now
  private let redirect = "http://localhost:8550/oidc/callback"

  private func method(_ more: (key: String, value: Dynamic)...) throws -> OIDCMethod {
    var members = DynamicObject([
      ("OIDCDiscoveryURL", "http://idp"), ("OIDCClientID", "client"), ("OIDCClientSecret", "hush"),
      ("AllowedRedirectURIs", [.string(redirect)]), ("OIDCScopes", ["groups"]), ("ClaimMappings", ["user": "user"]),
      ("ListClaimMappings", ["groups": "groups"]),
    ])
    for (key, value) in more { members[key] = value }
    return try OIDCMethod(DynamicMap(members))
  }

  private var login: BrowserLogin {
    BrowserLogin(
      method: "o", redirectURI: redirect, clientNonce: "mine", meta: StringMap(), random: (0..<96).map { UInt8($0) })
  }

  /// - Parameter ways: the client authentication methods of the token endpoint.
  private func script(
    _ idToken: String, userInfo: String? = nil, status: Int = 200, ways: String = "client_secret_basic"
  ) -> Script {
    var script = Script()
    let info = userInfo == nil ? "" : #","userinfo_endpoint":"http://idp/info""#
    script.answer(
      .get, "http://idp/.well-known/openid-configuration",
      """
      {"issuer":"http://idp","authorization_endpoint":"http://idp/auth?a=b","token_endpoint":"http://idp/token",\
      "jwks_uri":"http://idp/keys","token_endpoint_auth_methods_supported":["\(ways)"]\(info)}
      """)
    script.answer(.get, "http://idp/keys", String(decoding: issuer.keySet, as: UTF8.self))
    script.answer(.post, "http://idp/token", #"{"id_token":"\#(idToken)","access_token":"access"}"#)
    if let userInfo { script.answer(.get, "http://idp/info", userInfo, status: status) }
    return script
  }

  private func claims(_ more: (key: String, value: Dynamic)...) throws -> String {
    var all = DynamicObject([
      ("iss", "http://idp"), ("aud", "client"), ("sub", "7"), ("nonce", .string(login.nonce)),
    ])
    for (key, value) in more { all[key] = value }
    return try issuer.token(TestIssuer.claims(all))
  }

  @Test func `The browser is redirected to the provider with a challenge`() throws {
    let url = try script("").run(method().begin(login, ProviderMemory(), now: now)).0.get()
    #expect(
      url.hasPrefix("http://idp/auth?a=b&response_type=code&client_id=client&redirect_uri=http%3A%2F%2Flocalhost"))
    for part in ["scope=openid%20groups", "state=\(login.state)", "nonce=\(login.nonce)", "code_challenge_method=S256"]
    {
      #expect(url.contains(part))
    }
    #expect(url.contains("code_challenge=\(login.challenge)") && !url.contains(login.verifier))
  }

  @Test func `An unknown redirect URI is rejected without any request`() throws {
    var elsewhere = login
    elsewhere.redirectURI = "http://evil.example/oidc/callback"
    let (result, asked) = script("").run(try method().begin(elsewhere, ProviderMemory(), now: now))
    #expect(result.failure?.description == "unauthorized redirect_uri: http://evil.example/oidc/callback")
    #expect(asked.isEmpty)
  }

  @Test func `The code is exchanged with the verifier and the secret`() throws {
    let (result, asked) = script(try claims()).run(
      try method().finish(login, code: "c&d", ProviderMemory(), now: now))
    #expect(try result.get().variables == ["value.user": "Ada"])
    let exchange = try #require(asked.first { $0.url == "http://idp/token" })
    let form = FormEncoding.decode(String(decoding: exchange.body, as: UTF8.self))
    #expect(form.contains { $0 == ("code", "c&d") } && form.contains { $0 == ("code_verifier", login.verifier) })
    #expect(exchange.headers.contains { $0 == ("Authorization", "Basic " + Base64.encode(Array("client:hush".utf8))) })
  }

  @Test(arguments: [
    ("invalid_grant", AuthenticationError.unknownLogin("error exchanging oidc code: invalid_grant")),
    ("invalid_client", .provider("error exchanging oidc code: invalid_client")),
  ])
  func `Only a refused code is the fault of the user`(_ error: String, _ expected: AuthenticationError) throws {
    var script = script("")
    script.answers.removeAll { $0.method == .post }
    script.answer(.post, "http://idp/token", #"{"error":"\#(error)"}"#, status: 400)
    #expect(script.run(try method().finish(login, code: "c", ProviderMemory(), now: now)).0.failure == expected)
  }

  private func exchangeForm(of method: OIDCMethod) throws -> [String: String] {
    let asked = script(try claims()).run(method.finish(login, code: "c", ProviderMemory(), now: now)).1
    let exchange = try #require(asked.first { $0.url == "http://idp/token" })
    return Dictionary(uniqueKeysWithValues: FormEncoding.decode(String(decoding: exchange.body, as: UTF8.self)))
  }

  @Test func `Without PKCE there is neither challenge nor verifier`() throws {
    let method = try method(("OIDCClientUsePKCE", false))
    #expect(try !script("").run(method.begin(login, ProviderMemory(), now: now)).0.get().contains("code_challenge"))
    #expect(try exchangeForm(of: method).keys.sorted() == ["code", "grant_type", "redirect_uri"])
  }

  @Test func `A signed assertion replaces the secret`() throws {
    let assertion: Dynamic = ["PrivateKey": ["PemKey": .string(issuer.rsa.pemRepresentation)]]
    let form = try exchangeForm(of: method(("OIDCClientSecret", ""), ("OIDCClientAssertion", assertion)))
    #expect(form["client_assertion_type"] == "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
    let expected: Dynamic = [
      "iss": "client", "sub": "client", "jti": .string(login.state), "aud": ["http://idp"],
      "iat": .int(now.unixSeconds), "exp": .int(now.unixSeconds + 300),
    ]
    // RS256 signatures are deterministic.
    #expect(try form["client_assertion"] == issuer.token(expected))
    #expect(throws: AuthenticationError.self) { try method(("OIDCClientAssertion", assertion)) }
  }

  @Test(
    arguments: [
      ("OIDCClientAssertion", ["PrivateKey": ["PemKey": "junk"]]), ("OIDCClientAssertion", "text"),
      ("OIDCLogoutURL", "http://idp/out"), ("OIDCPostLogoutRedirectURIs", ["http://ui"]),
    ] as [(String, Dynamic)])
  func `Settings that cannot work are refused`(_ name: String, _ value: Dynamic) {
    let secret: Dynamic = name == "OIDCClientAssertion" ? "" : "hush"
    let error = #expect(throws: AuthenticationError.self) { try method(("OIDCClientSecret", secret), (name, value)) }
    #expect(error?.description.contains(name) == true)
  }

  /// Providers such as Okta reject requests that use both.
  @Test(arguments: ["client_secret_basic", "client_secret_post"])
  func `The client proves itself in one way`(_ way: String) throws {
    let asked = script(try claims(), ways: way).run(try method().finish(login, code: "c", ProviderMemory(), now: now)).1
    let exchange = try #require(asked.first { $0.url == "http://idp/token" })
    let names = FormEncoding.decode(String(decoding: exchange.body, as: UTF8.self)).map(\.name)
    let isBasic = exchange.headers.contains { $0.name == "Authorization" }
    #expect(isBasic == (way == "client_secret_basic"))
    #expect(names.filter { $0.hasPrefix("client_") } == (isBasic ? [] : ["client_id", "client_secret"]))
  }

  @Test(
    arguments: [
      ("iss", "http://idp", nil), ("iss", "http://evil", "the token names another issuer"),
      ("aud", "other", "expected audience"), ("sub", "8", "sub claim does not match"),
    ] as [(String, Dynamic, String?)])
  func `What the provider adds may be a signed token, which is held against the same rules`(
    _ name: String, _ value: Dynamic, _ expected: String?
  ) throws {
    var members = DynamicObject([("iss", "http://idp"), ("aud", "client"), ("sub", "7"), ("roles", ["x"])])
    members[name] = value
    let signed = try issuer.token(.object(members))
    let method = try method(("ListClaimMappings", ["roles": "groups"]))
    func finish(_ userInfo: String) throws -> Result<Identity, AuthenticationError> {
      script(try claims(), userInfo: userInfo).run(method.finish(login, code: "c", ProviderMemory(), now: now)).0
    }
    if let expected {
      #expect(try finish(signed).failure?.description.contains(expected) == true)
    } else {
      #expect(try finish(signed + "\n").get().matches("\"x\" in list.groups"))
      #expect(try finish(signed.dropLast(8) + "AAAAAAAA").failure?.description.contains("signature") == true)
    }
  }

  @Test(arguments: [(401, true), (403, true), (404, false), (503, false)])
  func `Where the client may not ask for more, the token suffices`(_ status: Int, _ isAccepted: Bool) throws {
    let result = script(try claims(), userInfo: "no", status: status)
      .run(try method().finish(login, code: "c", ProviderMemory(), now: now)).0
    #expect((result.failure == nil) == isAccepted)
    if isAccepted { #expect(try result.get().variables == ["value.user": "Ada"]) }
  }

  @Test func `User info is used only if it belongs to the same user`() throws {
    let known = try script(try claims(("groups", .null)), userInfo: #"{"sub":"7","groups":["x"],"user":"other"}"#)
      .run(method().finish(login, code: "c", ProviderMemory(), now: now)).0.get()
    #expect(known.variables["value.user"] == "Ada")
    let refused = script(try claims(), userInfo: #"{"sub":"8"}"#)
      .run(try method().finish(login, code: "c", ProviderMemory(), now: now)).0
    #expect(refused.failure?.description.contains("sub claim does not match") == true)
  }

  @Test(
    arguments: [
      ("nonce", "other", "invalid ID token nonce"), ("aud", "other", "oidc: expected audience \"client\""),
      ("azp", "other", "issued to another party"), ("exp", .null, "no expiration time"),
      ("exp", 1, "token is expired"), ("iss", "http://evil", "the token names another issuer"),
    ] as [(String, Dynamic, String)])
  func `A token that was not made for this login is refused`(
    _ name: String, _ value: Dynamic, _ expected: String
  ) throws {
    let result = script(try claims((name, value)))
      .run(try method().finish(login, code: "c", ProviderMemory(), now: now)).0
    #expect(result.failure?.description.contains(expected) == true, "\(result)")
  }

  @Test func `A login can be finished once, in time, by the client that started it`() throws {
    var logins = BrowserLogins()
    let state = login.state
    func finish(_ logins: inout BrowserLogins, state: String, nonce: String = "mine", after: Int64 = 0) throws {
      _ = try logins.finish(
        state: state, method: "o", clientNonce: nonce, now: Timestamp(seconds: now.seconds + after))
    }
    logins.begin(login, now: now)
    try finish(&logins, state: state)
    #expect(throws: AuthenticationError.self) { try finish(&logins, state: state) }
    logins.begin(login, now: now)
    #expect(throws: AuthenticationError.self) { try finish(&logins, state: state, nonce: "other") }
    logins.begin(login, now: now)
    #expect(throws: AuthenticationError.self) { try finish(&logins, state: state, after: 601) }
    #expect(throws: AuthenticationError.self) { try finish(&logins, state: "st_unknown") }
    for number in 0..<BrowserLogins.countMax + 5 {
      var other = login
      other.state = "st_\(number)"
      logins.begin(other, now: Timestamp(seconds: now.seconds + Int64(number % 100)))
    }
    #expect(logins.count <= BrowserLogins.countMax)
  }

  @Test(arguments: ["OIDCDiscoveryURL", "OIDCClientID", "OIDCClientSecret", "AllowedRedirectURIs"])
  func `Settings that are missing are named`(_ name: String) {
    #expect(throws: AuthenticationError.setting("'\(name)' must be set for type \"oidc\"")) {
      try method((name, .null))
    }
  }
}
