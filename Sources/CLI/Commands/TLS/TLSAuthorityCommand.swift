import ProconsulCertificates

/// `consul tls ca create`: creates a certificate authority.
enum TLSAuthorityCommand {
  private static let additionalConstraint = Flag.strings(
    "additional-name-constraint",
    "Additional domain allowed by -name-constraint. May be given several times.")
  private static let clusterID = Flag.string(
    "cluster-id", "Cluster id, for a CA with the cluster's SPIFFE id (with -domain).")
  private static let commonName = Flag.string("common-name", "Common name of the CA.")
  private static let days = Flag.int("days", default: 1825, "Validity of the CA in days.")
  private static let domain = Flag.string(
    "domain", default: "consul", "DNS domain of the cluster, also used as the file name prefix.")
  private static let nameConstraint = Flag.bool(
    "name-constraint",
    "Restrict the CA to the domain, localhost and additional constraints. Clients then reject "
      + "its certificates for all other names. To reach the UI under another name, add a constraint.")

  static var command: Command {
    Command(
      usage: "Usage: consul tls ca create [options]",
      about: """
        Creates a certificate authority for a cluster: <domain>-agent-ca.pem, which every agent needs, and
        <domain>-agent-ca-key.pem, the private key for signing certificates, which must be kept secret.

            $ consul tls ca create
            ==> Saved consul-agent-ca.pem
            ==> Saved consul-agent-ca-key.pem
        """,
      flags: [
        additionalConstraint.any, clusterID.any, commonName.any, days.any, domain.any, nameConstraint.any,
      ],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireArguments(atMost: 0)
    let domain = invocation[domain]
    let (path, keyPath) = TLSFiles.authority(domain: domain)
    let authority: CertificateAuthority
    do {
      authority = try CertificateAuthority.root(try template(invocation), key: try PrivateKey.generate(.p256))
    } catch let error as CertificatesError {
      throw CommandFailure("failed to create the CA: \(error)")
    }
    try TLSCommands.save(
      certificate: authority.certificate.pem, to: path, key: authority.key.pem, to: keyPath, invocation.console)
    return 0
  }

  private static func template(_ invocation: Invocation) throws -> CertificateTemplate {
    let serial = CertificateSerial.random()
    let given = invocation[commonName]
    // The subject is part of the recorded output that the scenario tls/ca-create compares.
    let subject = SubjectName([
      (.country, "US"), (.state, "CA"), (.locality, "San Francisco"), (.street, "101 Second Street"),
      (.postalCode, "94105"), (.organization, "HashiCorp Inc."),
      (.commonName, given.isEmpty ? "Consul Agent CA \(serial)" : given),
    ])
    var template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: subject,
      validity: try Validity(from: TLSCommands.now, days: invocation[days]),
      usages: [.digitalSignature, .certificateSigning, .revocationListSigning])
    template.serial = serial
    let domain = invocation[domain]
    if !invocation[clusterID].isEmpty { template.names.uris = ["spiffe://\(invocation[clusterID]).\(domain)"] }
    if invocation[nameConstraint] {
      template.permittedDomains = invocation[additionalConstraint] + [domain, "localhost"]
    } else if !invocation[additionalConstraint].isEmpty {
      throw CommandFailure("-additional-name-constraint needs -name-constraint")
    }
    return template
  }
}

/// File names of CAs and certificates.
enum TLSFiles {
  static func authority(domain: String) -> (certificate: String, key: String) {
    ("\(domain)-agent-ca.pem", "\(domain)-agent-ca-key.pem")
  }
}
