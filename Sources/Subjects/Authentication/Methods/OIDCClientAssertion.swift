import Model
import ProconsulJWT

/// Authenticates the servers to an OpenID provider with a signed token instead of a secret (OpenID Connect Core 1.0, section 9,
/// `private_key_jwt`).
struct OIDCClientAssertion: Sendable {
  private static let lifetimeSeconds: Int64 = 300

  /// Empty: the provider's issuer.
  private let audience: [String]
  private let signer: TokenSigner

  init(_ reader: SettingsReader) throws(AuthenticationError) {
    var reader = reader
    audience = reader.strings("Audience")
    let algorithm = reader.string("KeyAlgorithm")
    var key = reader.block("PrivateKey")
    let pem = key?.string("PemKey") ?? ""
    try reader.finish()
    try key?.finish()
    guard algorithm.isEmpty || algorithm == "RS256" else {
      throw .setting("OIDCClientAssertion.KeyAlgorithm is not supported: use RS256")
    }
    guard let signer = TokenSigner(pem: pem) else {
      throw .setting(
        "OIDCClientAssertion.PrivateKey.PemKey must be an RSA private key of 2048 bits or more, in PEM format")
    }
    self.signer = signer
  }

  /// The fields for a request to the token endpoint.
  ///
  /// - Parameter identifier: unique, because providers accept each assertion once.
  func form(
    clientID: String, issuer: String, identifier: String, now: Timestamp
  ) throws(AuthenticationError) -> [(name: String, value: String)] {
    let claims: Dynamic = [
      "iss": .string(clientID), "sub": .string(clientID), "jti": .string(identifier),
      "aud": .array((audience.isEmpty ? [issuer] : audience).map { .string($0) }),
      "iat": .int(now.unixSeconds), "exp": .int(now.unixSeconds + Self.lifetimeSeconds),
    ]
    guard let token = try? signer.sign(claims) else { throw .setting("the key of OIDCClientAssertion cannot sign") }
    return [
      ("client_id", clientID), ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
      ("client_assertion", token),
    ]
  }
}
