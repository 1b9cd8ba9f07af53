import Basics
import ProconsulCertificates
import Testing

@testable import TransportSecurity

struct CertificateNamesTests {
  private func certificate(_ names: AlternativeNames) throws -> [UInt8] {
    var template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(commonName: "not a name"),
      validity: try Validity(from: 0, days: 1),
      usages: .certificateSigning)
    template.names = names
    return try CertificateAuthority.root(template, key: .generate(.p256)).certificate.der
  }

  @Test func eachKindOfNameIsFound() throws {
    let given = AlternativeNames(
      dnsNames: ["a.test", "*.b.test"], addresses: ["192.0.2.1", "::1"], uris: ["spiffe://x/y"])
    let names = CertificateNames(der: try certificate(given))
    #expect(names.dnsNames == given.dnsNames)
    #expect(names.addresses.map(\.description) == given.addresses)
    #expect(names.uris == given.uris)
    #expect(names.hasWorkloadIdentity)
  }

  @Test func theSubjectIsNoName() throws {
    #expect(CertificateNames(der: try certificate(AlternativeNames())) == CertificateNames(der: []))
  }

  @Test func aTruncatedCertificateHasNoNames() throws {
    let der = try certificate(AlternativeNames(dnsNames: ["a.test"]))
    for count in der.indices { #expect(CertificateNames(der: Array(der[..<count])).dnsNames.isEmpty) }
  }
}
