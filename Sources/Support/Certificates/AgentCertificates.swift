// The certificates with which agents authenticate each other. Both enrolled datacenters and the Kubernetes companion
// issue them through this code.

extension Validity {
  /// How far a peer's clock may be behind, in seconds.
  package static let clockSkew: Int64 = 300

  /// - Parameter now: seconds since 1970.
  package init(issuedAt now: Int64, lifetime: Duration) throws(CertificatesError) {
    try self.init(notBefore: now - Self.clockSkew, notAfter: now + lifetime.components.seconds)
  }
}

extension CertificateTemplate {
  /// A CA that signs the certificates of agents.
  package static func agentAuthority(named name: String, validity: Validity) -> CertificateTemplate {
    CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(agentNamed: name), validity: validity,
      usages: [.digitalSignature, .certificateSigning, .revocationListSigning])
  }

  /// A certificate for both client and server authentication.
  package static func agent(named name: String, _ names: AlternativeNames, validity: Validity) -> CertificateTemplate {
    var template = CertificateTemplate(
      .leaf, subject: SubjectName(agentNamed: name), validity: validity, usages: [.digitalSignature, .keyEncipherment])
    template.names = names
    template.extendedUsages = [.serverAuthentication, .clientAuthentication]
    return template
  }
}

extension SubjectName {
  /// A common name has at most 64 characters (RFC 5280, appendix A.1).
  fileprivate init(agentNamed name: String) { self.init(commonName: String(name.prefix(64))) }
}

extension AlternativeNames {
  /// The names by which programs on the same machine reach an agent.
  package static let loopback = AlternativeNames(dnsNames: ["localhost"], addresses: ["127.0.0.1", "::1"])

  /// The names by which agents verify a server, followed by those of `loopback`.
  package static func server(_ node: String, datacenter: String, domain: String) -> AlternativeNames {
    let role = "server.\(datacenter).\(domain)"
    return AlternativeNames(dnsNames: [role, "\(node).\(role)"] + loopback.dnsNames, addresses: loopback.addresses)
  }
}

extension SignedCertificate {
  /// The time from issuing to expiry, if the validity is from `Validity(issuedAt:lifetime:)`.
  package var agentLifetime: Duration { .seconds(notAfter - notBefore - Validity.clockSkew) }

  /// Whether the certificate needs renewal: it is not valid yet, is past half of its lifetime, or was issued for longer
  /// than `lifetime`.
  ///
  /// - Parameter delay: the seconds by which to postpone the renewal, so that many agents do not renew at the same
  ///   time.
  package func isDue(at now: Int64, lifetime: Duration? = nil, delay: Int64 = 0) -> Bool {
    if let lifetime, agentLifetime > lifetime { return true }
    return now < notBefore || now > (notBefore + Validity.clockSkew + notAfter) / 2 + delay
  }
}
