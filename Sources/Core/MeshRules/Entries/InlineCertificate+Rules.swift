package import Model

/// Parses certificates and keys, for rules about their content.
package protocol CertificateInspection {
  /// The first private key in a PEM string; nil if there is no valid one.
  func privateKey(pem: String) -> KeyFacts?

  /// The public key of the first certificate in a PEM string; nil if there is no valid one.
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
      throw ConfigEntryError("PrivateKey holds no readable key; paste it in PEM format")
    }
    if let bits = key.rsaBits {
      try require(bits >= 2048, "the RSA key is too weak; generate one with 2048 bits or more")
    }
    guard let certified = inspection.certificateKey(pem: certificate) else {
      throw ConfigEntryError("Certificate holds no readable certificate; paste it in PEM format")
    }
    try require(
      (certified.rsaBits == nil) == (key.rsaBits == nil),
      "PrivateKey and Certificate use different algorithms; supply the key that the certificate was issued for")
    try require(
      certified.publicKey == key.publicKey,
      "PrivateKey belongs to another certificate; supply the key that Certificate was issued for")
  }

  func validate() throws(ConfigEntryError) {
    try checkMeta()
    try requireName()
  }
}
