import Model
import ProconsulJWT

/// Validates the registered claims of a token (RFC 7519, section 7.2).
struct ClaimRules: Sendable {
  /// "" for any issuer.
  var issuer = ""
  /// The token must have one of these audiences, if there are any.
  var audiences: [String] = []
  /// Whether a token may name an audience although `audiences` is empty. Such a token was issued for another recipient
  /// (section 4.1.3).
  var acceptsUnboundAudience = false
  /// Assumed time between start and expiration, if the token has only one of them.
  var expirationLeeway = GoDuration.seconds(150)
  var notBeforeLeeway = GoDuration.seconds(150)
  /// The tolerated clock skew.
  var clockSkew = GoDuration.seconds(60)

  /// - Throws: `AuthenticationError.claim`
  func check(_ claims: Claims, now: Timestamp) throws(AuthenticationError) {
    guard claims.issuedAt != nil || claims.notBefore != nil || claims.expiration != nil else {
      throw .claim("the token has none of the claims iat, nbf and exp, so it would never expire")
    }
    if !issuer.isEmpty, claims.issuer != issuer { throw Self.failure("invalid issuer claim (iss)") }
    try checkTimes(claims, now: now)
    if audiences.isEmpty, !claims.audience.isEmpty, !acceptsUnboundAudience {
      throw .claim("error validating claims: the token names an audience, but no audiences are bound")
    }
    if !audiences.isEmpty, !audiences.contains(where: claims.audience.contains) {
      throw .claim(
        "error validating claims: the token was issued for another audience: compare its aud claim with BoundAudiences")
    }
  }

  private func checkTimes(_ claims: Claims, now: Timestamp) throws(AuthenticationError) {
    let now = Double(now.unixSeconds) + Double(now.nanoseconds) / 1e9
    let skew = clockSkew.inSeconds
    let start = max(claims.issuedAt ?? -.infinity, claims.notBefore ?? -.infinity)
    let expiration = claims.expiration ?? start + expirationLeeway.inSeconds
    let notBefore = claims.notBefore ?? claims.issuedAt ?? expiration - notBeforeLeeway.inSeconds
    if now + skew < notBefore { throw Self.failure("token not valid yet (nbf)") }
    if now - skew > expiration { throw Self.failure("token is expired (exp)") }
    if let issued = claims.issuedAt, now + skew < issued { throw Self.failure("token issued in the future (iat)") }
  }

  private static func failure(_ reason: String) -> AuthenticationError {
    .claim("error validating claims: \(reason)")
  }
}

extension GoDuration {
  fileprivate var inSeconds: Double { Double(nanoseconds) / 1e9 }
}
