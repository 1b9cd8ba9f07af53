import Model

/// Parses certificates and keys, for rules about their content.
package protocol CertificateInspection {
  /// The first private key in a PEM text; nil if there is no valid one.
  func privateKey(pem: String) -> KeyFacts?

  /// The public key of the first certificate in a PEM text; nil if there is no valid one.
  func certificateKey(pem: String) -> KeyFacts?
}

/// The properties of a key that the rules check.
package struct KeyFacts: Sendable, Equatable {
  /// The length of the modulus for RSA; nil for other algorithms.
  package var rsaBits: Int?
  /// The public key (SubjectPublicKeyInfo in DER), for comparison.
  package var publicKey: [UInt8]

  package init(rsaBits: Int? = nil, publicKey: [UInt8]) {
    self.rsaBits = rsaBits
    self.publicKey = publicKey
  }
}

extension InlineCertificate: EntryRules {
  /// - Throws: `ConfigEntryError` if certificate or key are invalid, do not match, or are too weak.
  package func check(_ inspection: some CertificateInspection) throws(ConfigEntryError) {
    guard let key = inspection.privateKey(pem: privateKey) else {
      throw ConfigEntryError("failed to parse private key PEM")
    }
    if let bits = key.rsaBits { try require(bits >= 2048, "key length must be at least 2048 bits") }
    guard let certified = inspection.certificateKey(pem: certificate) else {
      throw ConfigEntryError("failed to parse certificate PEM")
    }
    try require(
      (certified.rsaBits == nil) == (key.rsaBits == nil), "tls: private key type does not match public key type")
    try require(certified.publicKey == key.publicKey, "tls: private key does not match public key")
  }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try requireServiceName()
  }
}
