import Basics
import Model
import ProconsulCertificates

/// A certificate for a server or the webhook, with its new key, as PEM.
struct IssuedCertificate {
  /// In seconds: how far the clock of a peer may be behind.
  private static let clockSkew: Int64 = 300

  let certificate: String
  let key: String

  init(names: [String], addresses: [String] = [], lifetime: Duration, by authority: CertificateAuthority) throws {
    var template = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: String(names[0].prefix(64))), validity: try Self.validity(lifetime),
      usages: [.digitalSignature, .keyEncipherment])
    template.names = AlternativeNames(dnsNames: names, addresses: addresses)
    template.extendedUsages = [.serverAuthentication, .clientAuthentication]
    let key = try PrivateKey.generate(.p256)
    certificate = try authority.sign(template, for: key.publicKey).pem
    self.key = key.pem
  }

  static func authority(_ name: String, lifetime: Duration, key: PrivateKey? = nil) throws -> CertificateAuthority {
    let template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(commonName: String(name.prefix(64))),
      validity: try validity(lifetime), usages: [.digitalSignature, .certificateSigning, .revocationListSigning])
    return try CertificateAuthority.root(template, key: key ?? .generate(.p256))
  }

  /// Whether a certificate is missing, unreadable, not valid yet, past half of its lifetime, or from when lifetimes were longer.
  static func isDue(_ pem: String?, lifetime: Duration) -> Bool {
    guard let certificate = pem.flatMap({ try? SignedCertificate(pem: $0) }) else { return true }
    let now = WallClock.now().unixSeconds
    if certificate.notAfter - certificate.notBefore > clockSkew + lifetime.components.seconds { return true }
    return now < certificate.notBefore || now > (certificate.notBefore + clockSkew + certificate.notAfter) / 2
  }

  private static func validity(_ lifetime: Duration) throws -> Validity {
    let now = WallClock.now().unixSeconds
    return try Validity(notBefore: now - clockSkew, notAfter: now + lifetime.components.seconds)
  }
}
