import Crypto
package import Model
import ProconsulAWS
import ProconsulJWT
import ProconsulOutbound

/// The type `oidc`: a user logs in at an OpenID provider in the browser (OpenID Connect Core 1.0, section 3.1), which redirects
/// back with a code that is exchanged for a signed token.
package struct OIDCMethod: Sendable {
  let discoveryURL: String
  let trust: OutboundRoute.Trust
  let clientID: String
  private let clientSecret: Secret
  private let clientAssertion: OIDCClientAssertion?
  private let usesPKCE: Bool
  package let allowedRedirectURIs: [String]
  private let scopes: [String]
  private let acrValues: [String]
  private let algorithms: [SignatureAlgorithm]
  private let rules: ClaimRules
  private let mapping: ClaimMapping

  package init(_ settings: DynamicMap) throws(AuthenticationError) {
    var reader = SettingsReader(settings)
    discoveryURL = reader.string("OIDCDiscoveryURL")
    let authority = reader.string("OIDCDiscoveryCACert")
    clientID = reader.string("OIDCClientID")
    clientSecret = Secret(reader.string("OIDCClientSecret"))
    let assertion = reader.block("OIDCClientAssertion")
    usesPKCE = reader.bool("OIDCClientUsePKCE", default: true)
    let logoutURLs = reader.strings("OIDCLogoutURL") + reader.strings("OIDCPostLogoutRedirectURIs")
    allowedRedirectURIs = reader.strings("AllowedRedirectURIs")
    scopes = reader.strings("OIDCScopes")
    acrValues = reader.strings("OIDCACRValues")
    let algorithms = reader.strings("JWTSupportedAlgs")
    var rules = ClaimRules()
    rules.audiences = reader.strings("BoundAudiences")
    // The client's id is required as an audience in any case.
    rules.acceptsUnboundAudience = true
    rules.expirationLeeway = reader.leeway("ExpirationLeeway", standard: rules.expirationLeeway)
    rules.notBeforeLeeway = reader.leeway("NotBeforeLeeway", standard: rules.notBeforeLeeway)
    rules.clockSkew = reader.leeway("ClockSkewLeeway", standard: rules.clockSkew)
    self.rules = rules
    let values = reader.map("ClaimMappings")
    let lists = reader.map("ListClaimMappings")
    // This option is accepted and has no effect.
    _ = reader.bool("VerboseOIDCLogging")
    try reader.finish()

    for (name, isMissing) in [
      ("OIDCDiscoveryURL", discoveryURL.isEmpty), ("OIDCClientID", clientID.isEmpty),
      ("OIDCClientSecret", clientSecret.isEmpty && assertion == nil),
      ("AllowedRedirectURIs", allowedRedirectURIs.isEmpty),
    ] where isMissing {
      throw .setting("'\(name)' must be set for type \"oidc\"")
    }
    if assertion != nil, !clientSecret.isEmpty {
      throw .setting("OIDCClientAssertion replaces OIDCClientSecret: set only one")
    }
    if logoutURLs.contains(where: { !$0.isEmpty }) {
      throw .setting(
        "a logout deletes the token, but cannot end the session at the provider: remove OIDCLogoutURL and "
          + "OIDCPostLogoutRedirectURIs")
    }
    clientAssertion = try assertion.map(OIDCClientAssertion.init)
    trust = try JWTMethod.trust(authority, "OIDCDiscoveryCACert")
    self.algorithms = try SignatureAlgorithm.list(algorithms)
    mapping = try ClaimMapping(values: values, lists: lists)
  }

  var template: ClaimAttributes { ClaimAttributes(template: mapping) }

  func verifySettings() -> LoginFlow<Void> {
    OIDCProvider.discover(discoveryURL, trust: trust).map { _ in }
      .mapError { .setting("error checking OIDCDiscoveryURL: \($0)") }
  }

  // MARK: Authorization request

  /// The provider's URL that the browser must open.
  ///
  /// - Throws: (as `.failed`) `.unknownLogin` if the redirect URI is not allowed.
  package func begin(_ login: BrowserLogin, _ memory: ProviderMemory, now: Timestamp) -> LoginFlow<String> {
    guard allowedRedirectURIs.contains(login.redirectURI) else {
      return .failed(.unknownLogin("unauthorized redirect_uri: \(login.redirectURI)"))
    }
    return memory.provider(discoveryURL, trust: trust, now: now).map { [self] provider in
      var query: [(name: String, value: String)] = [
        ("response_type", "code"), ("client_id", clientID), ("redirect_uri", login.redirectURI),
        ("scope", (["openid"] + scopes.filter { $0 != "openid" }).joined(separator: " ")), ("state", login.state),
        ("nonce", login.nonce),
      ]
      if usesPKCE { query += [("code_challenge", login.challenge), ("code_challenge_method", "S256")] }
      if !acrValues.isEmpty { query.append(("acr_values", acrValues.joined(separator: " "))) }
      let address = provider.authorizationEndpoint
      return address + (address.contains("?") ? "&" : "?") + FormEncoding.encode(query)
    }
  }

  // MARK: Callback

  /// Exchanges the code for the user's claims.
  package func finish(
    _ login: BrowserLogin, code: String, _ memory: ProviderMemory, now: Timestamp
  ) -> LoginFlow<Identity> {
    memory.provider(discoveryURL, trust: trust, now: now).then { [self] (provider) throws(AuthenticationError) in
      try exchange(code, login, provider, now: now).then { [self] (tokens) throws(AuthenticationError) in
        let token = try SignedToken(tokens.identity, doing: "error parsing token")
        return provider.verify(token, allowed: algorithms, memory, trust: trust, now: now)
          .mapError { .provider("error validating signature: \($0)") }
          .then { [self] (_) throws(AuthenticationError) in
            try check(token.claims, login, now: now)
            return claims(token.claims, tokens.access, provider, memory, now: now)
          }
          .map { [self] (claims) throws(AuthenticationError) in .claims(try mapping.attributes(of: claims)) }
      }
    }
  }

  private struct Tokens: Sendable {
    var identity: String
    var access: String
  }

  private func exchange(_ code: String, _ login: BrowserLogin, _ provider: OIDCProvider, now: Timestamp)
    throws(AuthenticationError) -> LoginFlow<Tokens>
  {
    var request = OutboundRequest(.post, provider.tokenEndpoint, trust: trust)
    var form: [(name: String, value: String)] = [
      ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", login.redirectURI),
    ]
    if usesPKCE { form.append(("code_verifier", login.verifier)) }
    // A request must use only one way to authenticate the client (RFC 6749, section 2.3).
    if let clientAssertion {
      form += try clientAssertion.form(clientID: clientID, issuer: provider.issuer, identifier: login.state, now: now)
    } else if provider.acceptsBasicAuthentication {
      let pair = FormEncoding.escape(clientID) + ":" + FormEncoding.escape(clientSecret.revealed)
      request.headers.append(("Authorization", "Basic " + Base64.encode(Array(pair.utf8))))
    } else {
      form += [("client_id", clientID), ("client_secret", clientSecret.revealed)]
    }
    request.headers += [("Content-Type", "application/x-www-form-urlencoded"), ("Accept", "application/json")]
    request.body = Array(FormEncoding.encode(form).utf8)
    return .asking(request, unreachable: { .provider("error exchanging oidc code: \($0)") }) {
      (response) throws(AuthenticationError) in
      let answer = try? Dynamic(json: response.body)
      guard response.isSuccess else {
        let reason = answer?["error_description"]?.string ?? answer?["error"]?.string ?? response.statusText
        let text = "error exchanging oidc code: \(reason)"
        // RFC 6749, 5.2: the code is wrong, has expired or was used already.
        throw answer?["error"]?.string == "invalid_grant" ? .unknownLogin(text) : .provider(text)
      }
      guard let token = answer?["id_token"]?.string else {
        throw .provider("error exchanging oidc code: no id_token found in response")
      }
      return .done(Tokens(identity: token, access: answer?["access_token"]?.string ?? ""))
    }
  }

  /// Validates audience, nonce and times of the token (section 3.1.3.7).
  private func check(_ claims: Claims, _ login: BrowserLogin, now: Timestamp) throws(AuthenticationError) {
    try checkAudience(claims)
    if let party = claims.members["azp"]?.string, party != clientID {
      throw .claim("oidc: token was issued to another party (azp)")
    }
    guard claims.members["nonce"]?.string == login.nonce else { throw .claim("invalid ID token nonce") }
    guard claims.expiration != nil else { throw .claim("oidc: token has no expiration time (exp)") }
    try rules.check(claims, now: now)
  }

  private func checkAudience(_ claims: Claims) throws(AuthenticationError) {
    guard claims.audience.contains(clientID) else {
      throw .claim("oidc: expected audience \(clientID.goQuoted) got \(claims.audience.map(\.goQuoted))")
    }
  }

  /// The claims of the token, merged with those of the provider's user info endpoint, if it has one.
  private func claims(
    _ claims: Claims, _ access: String, _ provider: OIDCProvider, _ memory: ProviderMemory, now: Timestamp
  ) -> LoginFlow<Claims> {
    if access.isEmpty || provider.userInfoEndpoint.isEmpty { return .done(claims) }
    var request = OutboundRequest(.get, provider.userInfoEndpoint, trust: trust)
    request.headers = [("Authorization", "Bearer \(access)"), ("Accept", "application/json, application/jwt")]
    return .asking(request, unreachable: { .provider("error reading user info: \($0)") }) {
      [self] (response) throws(AuthenticationError) in
      // A client without access to user info only gets the token's claims. Other errors may be temporary, and missing claims
      // could result in different permissions.
      if response.status == 401 || response.status == 403 { return .done(claims) }
      guard response.isSuccess else { throw .provider("error reading user info: \(response.statusText)") }
      return userInfo(response, provider, memory, now: now)
        .mapError { .provider("error reading user info: \($0)") }
        .map { (more) throws(AuthenticationError) in
          guard let subject = claims.members["sub"]?.string, more["sub"]?.string == subject else {
            throw .claim("error reading user info: sub claim does not match")
          }
          var all = claims
          all.add(more)
          return all
        }
    }
  }

  /// Parses the user info response: an object, or a signed token with one (OpenID Connect Core 1.0, section 5.3.2).
  private func userInfo(
    _ response: OutboundResponse, _ provider: OIDCProvider, _ memory: ProviderMemory, now: Timestamp
  ) -> LoginFlow<DynamicObject> {
    if let members = (try? Dynamic(json: response.body))?.object { return .done(members) }
    return .attempt { () throws(AuthenticationError) in
      let token = try SignedToken(String(decoding: response.body, as: UTF8.self).trimmed, doing: "error parsing token")
      return provider.verify(token, allowed: algorithms, memory, trust: trust, now: now)
        .map { [self] (_) throws(AuthenticationError) in
          try checkAudience(token.claims)
          return token.claims.members
        }
    }
  }
}

/// A pending browser login, with the values expected in the callback and the PKCE verifier (RFC 7636).
package struct BrowserLogin: Sendable, Equatable {
  package var method: String
  package var redirectURI: String
  /// A nonce chosen by the client, which must repeat it in the callback; "" if there is none.
  package var clientNonce: String
  package var meta: StringMap
  /// Identifies the login in the browser's redirects.
  package var state: String
  /// Must be in the token, to prevent replays.
  package var nonce: String
  var verifier: String

  /// - Parameter random: at least 96 random bytes.
  package init(method: String, redirectURI: String, clientNonce: String, meta: StringMap, random: [UInt8]) {
    self.method = method
    self.redirectURI = redirectURI
    self.clientNonce = clientNonce
    self.meta = meta
    let third = random.count / 3
    state = "st_" + Base64URL.encode(random[..<third])
    nonce = "n_" + Base64URL.encode(random[third..<2 * third])
    verifier = Base64URL.encode(random[(2 * third)...])
  }

  /// The PKCE challenge, derived from the verifier.
  var challenge: String { Base64URL.encode(SHA256.hash(data: Array(verifier.utf8))) }
}

/// The pending browser logins, by state. Each can be finished once.
package struct BrowserLogins: Sendable {
  /// Maximum number of pending logins. The oldest one is dropped first.
  static let countMax = 10_000
  /// Timeout of a login in seconds.
  static let lifetime: Int64 = 600

  private var open: [String: (login: BrowserLogin, begun: Timestamp)] = [:]

  package init() {}

  package var count: Int { open.count }

  package mutating func begin(_ login: BrowserLogin, now: Timestamp) {
    if open.count >= Self.countMax { open = open.filter { $0.value.begun.isWithin(Self.lifetime, of: now) } }
    if open.count >= Self.countMax, let oldest = open.min(by: { $0.value.begun < $1.value.begun }) {
      open[oldest.key] = nil
    }
    open[login.state] = (login, now)
  }

  /// Removes and returns the login, so that its code cannot be used again.
  ///
  /// - Throws: `.unknownLogin`
  package mutating func finish(
    state: String, method: String, clientNonce: String, now: Timestamp
  ) throws(AuthenticationError) -> BrowserLogin {
    guard let found = open.removeValue(forKey: state), found.login.method == method else {
      throw .unknownLogin("Expired or missing OAuth state.")
    }
    guard found.begun.isWithin(Self.lifetime, of: now) else { throw .unknownLogin("Expired or missing OAuth state.") }
    guard found.login.clientNonce == clientNonce else { throw .unknownLogin("invalid client nonce") }
    return found.login
  }
}
