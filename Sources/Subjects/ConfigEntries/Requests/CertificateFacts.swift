import ProconsulCertificates
import ProconsulMeshRules

/// What the rules of certificates ask, answered by looking into them.
struct CertificateFacts: CertificateInspection {
  func privateKey(pem: String) -> KeyFacts? {
    if let key = try? PrivateKey(pem: pem) { return KeyFacts(key.publicKey) }
    return PrivateKey.weakBits(pem: pem).map { KeyFacts(rsaBits: $0, publicKey: []) }
  }

  func certificateKey(pem: String) -> KeyFacts? { (try? SignedCertificate(pem: pem)).map { KeyFacts($0.publicKey) } }
}

extension KeyFacts {
  /// Both halves of a pair are described by its public one, so that they cannot be told differently.
  fileprivate init(_ key: PublicKey) { self.init(rsaBits: key.rsaBits, publicKey: key.identifier) }
}
