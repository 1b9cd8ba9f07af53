/// The supported signature algorithms (RFC 7518, section 3.1; RFC 8037). Only asymmetric ones: `none` and the HMAC algorithms
/// are not supported, so that a public key can never be used as a shared secret.
package enum SignatureAlgorithm: String, Sendable, CaseIterable {
  case rs256 = "RS256"
  case rs384 = "RS384"
  case rs512 = "RS512"
  case es256 = "ES256"
  case es384 = "ES384"
  case es512 = "ES512"
  case ps256 = "PS256"
  case ps384 = "PS384"
  case ps512 = "PS512"
  case edDSA = "EdDSA"
}
