import ProconsulCertificates
import ProconsulMeshRules

/// Parses certificates and keys for the validation of config entries.
struct CertificateFacts: CertificateInspection {
  func privateKey(pem: String) -> KeyFacts? {
    if let key = try? PrivateKey(pem: pem) { return KeyFacts(key.publicKey) }
    return PrivateKey.weakBits(pem: pem).map { KeyFacts(rsaBits: $0, publicKey: []) }
  }

  func certificateKey(pem: String) -> KeyFacts? { (try? SignedCertificate(pem: pem)).map { KeyFacts($0.publicKey) } }
}

extension KeyFacts {
  /// A certificate and its key are both described by the public key, so that a matching pair compares equal.
  fileprivate init(_ key: PublicKey) { self.init(rsaBits: key.rsaBits, publicKey: key.identifier) }
}
