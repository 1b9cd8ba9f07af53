import Model
import ProconsulCertificates
import ProconsulKernel
import Testing

@testable import ProconsulCA

/// External providers must not certify names that the built-in one would leave out.
@Suite struct LeafOrderTests {
  private static let web = "spiffe://c.consul/ns/default/dc/dc1/svc/web"

  private func order(commonName: String? = nil, _ names: AlternativeNames) throws -> LeafOrder {
    let subject = commonName.map(SubjectName.init(commonName:)) ?? SubjectName([])
    let request = try SigningRequest(subject: subject, names: names, key: try PrivateKey.generate(.p256))
    return LeafOrder(
      request: try LeafSigningRequest(pem: request.pem), hosts: ["shop.example.com"], trustDomain: "c.consul",
      domain: "consul", lifetime: .hours(1), isOwn: false)
  }

  @Test func aRequestIsCopiedOnlyIfItAsksForNothingMore() throws {
    try order(commonName: "web", AlternativeNames(dnsNames: ["shop.example.com"], uris: [Self.web])).requireVerbatim()
    let greedy = [
      try order(AlternativeNames(dnsNames: ["bank.example.com"], uris: [Self.web])),
      try order(AlternativeNames(addresses: ["192.0.2.1"], uris: [Self.web])),
      try order(commonName: "server.dc1.consul", AlternativeNames(uris: [Self.web])),
    ]
    for order in greedy {
      #expect(order.names == AlternativeNames(uris: [Self.web]))
      #expect(throws: ServerError.self) { try order.requireVerbatim() }
    }
  }

  @Test func whatAProviderReturnsIsComparedWithTheOrder() throws {
    let builder = RootCertificateBuilder(clusterID: "c", options: try ProviderOptions(DynamicMap()))
    let authority = try builder.make(serial: 1, now: 0)
    let chain = try SigningChain(recordedIn: try CARoot(pem: authority.certificate.pem, clusterID: "c"))
    let order = try order(AlternativeNames(uris: [Self.web]))
    func isAccepted(
      by signer: CertificateAuthority? = nil, key: PublicKey? = nil, _ change: (inout CertificateTemplate) -> Void
    ) throws -> Bool {
      var template = CertificateTemplate(
        .leaf, subject: SubjectName([]), validity: try Validity(from: 0, days: 1), usages: .digitalSignature)
      template.names = order.names
      change(&template)
      let leaf = try (signer ?? authority).sign(template, for: key ?? order.request.request.publicKey)
      return (try? order.check(leaf, signedBy: chain)) != nil
    }
    #expect(try isAccepted { _ in })
    #expect(try !isAccepted { $0.names.uris = [Self.web + "2"] })
    #expect(try !isAccepted { $0.names.uris.append(Self.web + "2") })
    #expect(try !isAccepted { $0.names.dnsNames = ["server.dc1.consul"] })
    #expect(try !isAccepted { $0.role = .authority(pathLengthMax: nil) })
    #expect(try !isAccepted(key: authority.key.publicKey) { _ in })
    #expect(try !isAccepted(by: try builder.make(serial: 2, now: 0)) { _ in })
  }
}
