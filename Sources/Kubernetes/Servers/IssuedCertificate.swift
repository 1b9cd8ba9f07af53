import Basics
import Model
import ProconsulCertificates

/// A certificate for a server or the webhook, with its new key, as PEM.
struct IssuedCertificate {
  let certificate: String
  let key: String

  init(names: [String], addresses: [String] = [], lifetime: Duration, by authority: CertificateAuthority) throws {
    let template = CertificateTemplate.agent(
      named: names[0], AlternativeNames(dnsNames: names, addresses: addresses),
      validity: try Validity(issuedAt: WallClock.seconds, lifetime: lifetime))
    let key = try PrivateKey.generate(.p256)
    certificate = try authority.sign(template, for: key.publicKey).pem
    self.key = key.pem
  }

  static func authority(_ name: String, lifetime: Duration, key: PrivateKey? = nil) throws -> CertificateAuthority {
    try CertificateAuthority.root(
      .agentAuthority(named: name, validity: Validity(issuedAt: WallClock.seconds, lifetime: lifetime)),
      key: key ?? .generate(.p256))
  }

  /// Whether a certificate is due for renewal. A missing or unreadable certificate is also due.
  static func isDue(_ pem: String?, lifetime: Duration) -> Bool {
    pem.flatMap { try? SignedCertificate(pem: $0) }?.isDue(at: WallClock.seconds, lifetime: lifetime) ?? true
  }
}
