import Basics
package import Model
package import ProconsulCertificates

/// The CA that signs the certificates of agents, with its key. All parts are PEM.
package struct AgentAuthority: Record {
  /// The number of former CAs that are kept. A machine that has missed more rotations can no longer verify the servers.
  static let rotationsRemembered = 10
  /// The CA's lifetime in seconds: a hundred years. A CA is replaced when an operator asks for it, never because it
  /// expires.
  private static let lifetime: Int64 = 100 * 365 * 86400
  private static let namePrefix = "Agent CA "

  package var certificate = ""
  var key = Secret()
  /// This CA as signed by its predecessor, the predecessor as signed by its own predecessor, and so on.
  var crossCertificates: [String] = []

  package init() {}

  /// Creates a CA. It is valid from 1970, so that a leader whose clock is ahead cannot create a CA that nobody accepts.
  init(for datacenter: String, succeeding former: AgentAuthority? = nil, now: Int64) throws(CertificatesError) {
    let key = try PrivateKey.generate(.p256)
    // Verifiers look up an issuer by its name, so each CA has a unique name.
    let name = "\(Self.namePrefix)\(Hexadecimal.text(key.publicKey.identifier.prefix(4))) of \(datacenter)"
    let validity = try Validity(notBefore: 0, notAfter: now + Self.lifetime)
    let root = try CertificateAuthority.root(.agentAuthority(named: name, validity: validity), key: key)
    certificate = root.certificate.pem
    self.key = Secret(key.pem)
    guard let former else { return }
    let cross = try former.signer().crossSign(root.certificate, .agentAuthority(named: name, validity: validity))
    crossCertificates = [cross.pem] + former.crossCertificates.prefix(Self.rotationsRemembered - 1)
  }

  /// Whether one of the certificates in a PEM text is the CA of an enrolled datacenter.
  package static func isAmong(_ pem: String) -> Bool {
    (try? SignedCertificate.chain(pem: pem))?.contains { $0.subject.hasPrefix("CN=" + namePrefix) } ?? false
  }

  private func signer() throws(CertificatesError) -> CertificateAuthority {
    try CertificateAuthority(SignedCertificate(pem: certificate), key: PrivateKey(pem: key.revealed))
  }

  /// A certificate, followed by the cross certificates that let machines verify it with a former CA.
  package func chain(
    for publicKey: PublicKey, named name: String, _ names: AlternativeNames, lifetime: Duration, now: Int64
  ) throws(CertificatesError) -> String {
    let template = CertificateTemplate.agent(
      named: name, names, validity: try Validity(issuedAt: now, lifetime: lifetime))
    return try signer().sign(template, for: publicKey).pem + crossCertificates.joined()
  }

  package static let schema = Schema<AgentAuthority>("AgentAuthority") {
    $0.field("Certificate", \.certificate)
    $0.field("Key", \.key)
    $0.field("CrossCertificates", \.crossCertificates)
  }
}
