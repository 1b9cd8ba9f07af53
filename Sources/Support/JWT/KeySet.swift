import ProconsulCodec

/// The signing keys of an issuer (RFC 7517, section 5).
package struct KeySet: Sendable {
  /// Limits for the bytes and keys of a key set: far more than issuers publish.
  package static let sizeMax = 1 << 20
  package static let countMax = 256

  struct Entry: Sendable {
    /// "" for a key without an ID.
    var id: String
    /// The only algorithm for the key, if the issuer restricts it.
    var algorithm: SignatureAlgorithm?
    var key: VerificationKey
  }

  private(set) var entries: [Entry]

  /// Keys without IDs, such as those in the settings of an auth method.
  package init(_ keys: [VerificationKey]) { entries = keys.map { Entry(id: "", algorithm: nil, key: $0) } }

  /// Encryption keys and unsupported keys are skipped.
  ///
  /// - Parameter allowsSecrets: whether shared secrets count as keys. Anybody can read the key set of an identity provider.
  /// - Throws: `.tooLarge`, `.malformedKeySet`
  package init(json: [UInt8], allowsSecrets: Bool = false) throws(JWTError) {
    guard json.count <= Self.sizeMax else { throw .tooLarge(what: "key set", limit: Self.sizeMax) }
    let document: Dynamic
    do throws(JSONError) {
      document = try Dynamic(json: json)
    } catch {
      throw .malformedKeySet("oidc: failed to decode keys: \(error)")
    }
    guard let keys = document["keys"]?.array else {
      throw .malformedKeySet("oidc: failed to decode keys: no \"keys\" list")
    }
    guard keys.count <= Self.countMax else { throw .malformedKeySet("oidc: more than \(Self.countMax) keys") }
    entries = keys.compactMap { element in
      guard let members = element.object, members["use"]?.string ?? "sig" == "sig",
        let key = VerificationKey(jwk: members, allowsSecret: allowsSecrets)
      else { return nil }
      let algorithm = members["alg"]?.string
      let known = algorithm.flatMap { SignatureAlgorithm(rawValue: $0) }
      if algorithm != nil, known == nil { return nil }
      return Entry(id: members["kid"]?.string ?? "", algorithm: known, key: key)
    }
  }

  /// Number of usable keys.
  package var count: Int { entries.count }

  /// Whether one of the keys matches the signature. For a token with a key ID, only keys with this ID or none are tried.
  package func verifies(_ token: SignedToken) -> Bool {
    entries.contains { entry in
      guard token.keyID.isEmpty || entry.id.isEmpty || entry.id == token.keyID else { return false }
      guard entry.algorithm == nil || entry.algorithm == token.algorithm else { return false }
      return token.isSigned(by: entry.key)
    }
  }
}
