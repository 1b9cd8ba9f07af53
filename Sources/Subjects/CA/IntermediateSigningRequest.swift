package import Model
package import ProconsulCertificates
package import ProconsulKernel

/// A validated CSR for the intermediate CA of another datacenter. Pure.
package struct IntermediateSigningRequest: Sendable {
  package let request: SigningRequest

  /// - Throws: `ServerError.invalid` unless the CSR is for a CA of this trust domain.
  init(pem: String) throws(ServerError) {
    do throws(CertificatesError) {
      request = try SigningRequest(pem: pem)
    } catch {
      throw .invalid("\(error)")
    }
  }

  package func check(trustDomain: String) throws(ServerError) {
    let names = request.names
    let commonNames = request.commonNames
    // The CSR of AWS Private CA has only a subject.
    if names.isEmpty, !commonNames.isEmpty { return }
    // Vault repeats the common name as a DNS name.
    guard names.uris.count == 1, names.dnsNames.allSatisfy(commonNames.contains), names.addresses.isEmpty,
      let identity = SPIFFEIdentity(uri: names.uris[0]), identity.kind == .authority
    else { throw .invalid("CSR of an intermediate authority must name one trust domain, and nothing else") }
    guard identity.trustDomain == trustDomain.lowercased() else {
      throw .foreignTrustDomain(
        "the CSR is for a \(MatchedPhrase.differentTrustDomain), \(identity.trustDomain): use \(trustDomain)")
    }
  }

  /// A CA certificate that may sign for services and agents, but not for further CAs.
  package func sign(
    _ authority: CertificateAuthority, trustDomain: String, lifetime: GoDuration, serial: UInt64, now: Int64
  ) throws(CertificatesError) -> SignedCertificate {
    let from = now &- LeafSigningRequest.clockSkew
    var template = CertificateTemplate(
      .authority(pathLengthMax: 0), subject: SubjectName([]),
      validity: try Validity(notBefore: from, notAfter: from &+ lifetime.wholeSeconds),
      usages: [.digitalSignature, .certificateSigning, .revocationListSigning])
    template.names.uris = [SPIFFEIdentity(trustDomain: trustDomain, .authority).uri]
    template.serial = CertificateSerial(UInt128(serial))
    // Vault and AWS expect the subject that they have asked for.
    return try authority.sign(template, withSubjectOf: request)
  }
}
