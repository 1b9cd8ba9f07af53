package import Model
import ProconsulJWT
import ProconsulOutbound

/// The type `jwt`: the bearer token is signed by an issuer whose keys are configured or can be fetched.
package struct JWTMethod: Sendable {
  /// The source of the keys.
  enum Source: Sendable {
    case keys(KeySet)
    case keySet(url: String, OutboundRoute.Trust)
    case discovery(url: String, OutboundRoute.Trust)
  }

  let source: Source
  /// The allowed signature algorithms; empty for all that match the keys.
  let algorithms: [SignatureAlgorithm]
  let rules: ClaimRules
  let mapping: ClaimMapping

  package init(_ settings: DynamicMap) throws(AuthenticationError) {
    var reader = SettingsReader(settings)
    let keys = reader.strings("JWTValidationPubKeys")
    let keysURL = reader.string("JWKSURL")
    let keysAuthority = reader.string("JWKSCACert")
    let discoveryURL = reader.string("OIDCDiscoveryURL")
    let discoveryAuthority = reader.string("OIDCDiscoveryCACert")
    let algorithms = reader.strings("JWTSupportedAlgs")
    var rules = ClaimRules()
    rules.audiences = reader.strings("BoundAudiences")
    rules.issuer = reader.string("BoundIssuer")
    rules.expirationLeeway = reader.leeway("ExpirationLeeway", standard: rules.expirationLeeway)
    rules.notBeforeLeeway = reader.leeway("NotBeforeLeeway", standard: rules.notBeforeLeeway)
    rules.clockSkew = reader.leeway("ClockSkewLeeway", standard: rules.clockSkew)
    let values = reader.map("ClaimMappings")
    let lists = reader.map("ListClaimMappings")
    try reader.finish()

    guard [!keys.isEmpty, !keysURL.isEmpty, !discoveryURL.isEmpty].count(where: { $0 }) == 1 else {
      throw .setting(
        "a jwt auth method needs a single source of keys: set JWTValidationPubKeys, JWKSURL or OIDCDiscoveryURL")
    }
    if !keys.isEmpty {
      source = .keys(KeySet(try Self.keys(keys)))
    } else if !keysURL.isEmpty {
      source = .keySet(url: keysURL, try Self.trust(keysAuthority, "JWKSCACert"))
    } else {
      source = .discovery(url: discoveryURL, try Self.trust(discoveryAuthority, "OIDCDiscoveryCACert"))
      // As in Consul: every token of an OpenID provider names an audience.
      rules.acceptsUnboundAudience = true
    }
    self.algorithms = try SignatureAlgorithm.list(algorithms)
    self.rules = rules
    mapping = try ClaimMapping(values: values, lists: lists)
  }

  private static func keys(_ texts: [String]) throws(AuthenticationError) -> [VerificationKey] {
    var keys: [VerificationKey] = []
    for (index, text) in texts.enumerated() {
      guard let key = VerificationKey(pem: text) else {
        throw .setting(
          "error parsing public key JWTValidationPubKeys[\(index)]: expected an RSA, ECDSA or Ed25519 key in PEM format"
        )
      }
      keys.append(key)
    }
    return keys
  }

  static func trust(_ authority: String, _ name: String) throws(AuthenticationError) -> OutboundRoute.Trust {
    if authority.isEmpty { return .system }
    guard AuthorityText.isValid(authority) else {
      throw .setting("error checking \(name): it holds no CA certificate in PEM format")
    }
    return .authorities(authority)
  }

  func verifySettings() -> LoginFlow<Void> {
    switch source {
    case .keys: .done(())
    case .keySet(let url, let trust):
      KeySet.fetch(url, trust: trust).map { _ in }
        .mapError { .setting("error checking JWKSURL: fetching keys \($0)") }
    case .discovery(let url, let trust):
      OIDCProvider.discover(url, trust: trust).map { _ in }
        .mapError { .setting("error checking OIDCDiscoveryURL: \($0)") }
    }
  }

  var template: ClaimAttributes { ClaimAttributes(template: mapping) }

  func identify(_ bearerToken: String, _ memory: ProviderMemory, now: Timestamp) -> LoginFlow<Identity> {
    if bearerToken.isEmpty { return .failed(.missingToken) }
    return .attempt { () throws(AuthenticationError) in
      switch source {
      case .keys(let keys):
        let token = try SignedToken(bearerToken, doing: "error parsing token")
        guard isAllowed(token), keys.verifies(token) else {
          throw .signature(doing: "the token's signature matches none of JWTValidationPubKeys")
        }
        return .done(try identity(token, now: now))
      case .keySet(let url, let trust):
        let token = try SignedToken(bearerToken, doing: "error parsing token")
        guard isAllowed(token) else { throw .signature(doing: "error verifying token: \(Self.badSignature)") }
        return memory.verify(token, url: url, trust: trust, now: now)
          .mapError { .provider("error verifying token: \($0)") }
          .map { (_) throws(AuthenticationError) in try identity(token, now: now) }
      case .discovery(let url, let trust):
        let token = try SignedToken(bearerToken, doing: "error parsing token")
        return memory.provider(url, trust: trust, now: now)
          .then { (provider) in
            provider.verify(token, allowed: algorithms, memory, trust: trust, now: now)
          }
          .mapError { .provider("error validating signature: \($0)") }
          .map { (_) throws(AuthenticationError) in try identity(token, now: now) }
      }
    }
  }

  static let badSignature = "failed to verify id token signature"

  private func isAllowed(_ token: SignedToken) -> Bool {
    guard let algorithm = token.algorithm else { return false }
    return algorithms.isEmpty || algorithms.contains(algorithm)
  }

  private func identity(_ token: SignedToken, now: Timestamp) throws(AuthenticationError) -> Identity {
    try rules.check(token.claims, now: now)
    return .claims(try mapping.attributes(of: token.claims))
  }
}

extension OIDCProvider {
  /// Verifies that this provider issued and signed a token.
  ///
  /// - Parameter allowed: the configured algorithms; if empty, only RS256, whatever the provider supports.
  func verify(
    _ token: SignedToken, allowed: [SignatureAlgorithm], _ memory: ProviderMemory, trust: OutboundRoute.Trust,
    now: Timestamp
  ) -> LoginFlow<Void> {
    guard token.claims.issuer == issuer else {
      return .failed(
        .claim(
          "oidc: the token names another issuer: expected \(issuer.goQuoted) "
            + "got \((token.claims.issuer ?? "").goQuoted)"))
    }
    let fitting = allowed.isEmpty ? [.rs256] : allowed
    guard let algorithm = token.algorithm, fitting.contains(algorithm) else {
      let names = fitting.map(\.rawValue.goQuoted).joined(separator: " ")
      return .failed(
        .claim(
          "oidc: id token signed with unsupported algorithm, expected [\(names)] "
            + "got \(token.algorithmName.goQuoted)"))
    }
    return memory.verify(token, url: keysURL, trust: trust, now: now)
      .mapError { .signature(doing: "failed to verify signature: \($0)") }
  }
}
