import Model
import ProconsulCertificates
import ProconsulTestIsolation
import Testing

@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Authorities of other datacenters that want to be certified.
@Suite(.exclusive) struct IntermediateSigningRequestTests {
  private static let domain = "b9b509cf-b043-97cc-0211-375a93c46b4a.consul"

  private static func request(_ names: AlternativeNames) throws -> String {
    try SigningRequest(subject: SubjectName([]), names: names, key: try PrivateKey.generate(.p256)).pem
  }

  @Test(.needsRecordings)
  func aRecordedRequestIsCertifiedAsConsulDidIt() throws {
    let call = try #require(
      try RecordedCall.all("wan-1").first { $0.method == ConnectCASignIntermediate.method })
    guard case .string(let pem) = try Dynamic(messagePack: call.response) else {
      Issue.record("the answer is no text")
      return
    }
    let recorded = try SignedCertificate(pem: pem)
    let request = try IntermediateSigningRequest(pem: try CASignRequest(messagePack: call.request).csr)
    try request.check(trustDomain: Self.domain)
    let maker = RootCertificateBuilder(
      clusterID: String(Self.domain.dropLast(7)), options: try ProviderOptions(DynamicMap()))
    let root = try maker.make(serial: 1, now: recorded.notBefore)
    let signed = try request.sign(
      root, trustDomain: Self.domain, lifetime: .hours(8760), serial: 17,
      now: recorded.notBefore + LeafSigningRequest.clockSkew)
    #expect(signed.isAuthority && signed.isSigned(by: root.certificate))
    #expect(signed.publicKey == recorded.publicKey && signed.keyIdentifier == recorded.keyIdentifier)
    #expect(signed.names == recorded.names && signed.serial?.value == recorded.serial?.value)
    #expect(signed.notBefore == recorded.notBefore && signed.notAfter == recorded.notAfter)
  }

  @Test func onlyTheIdentityOfTheClusterIsCertified() throws {
    func isRefused(_ names: AlternativeNames) throws -> Bool {
      let request = try IntermediateSigningRequest(pem: try Self.request(names))
      do throws(ServerError) {
        try request.check(trustDomain: Self.domain)
        return false
      } catch {
        return true
      }
    }
    let own = "spiffe://\(Self.domain)"
    #expect(try !isRefused(AlternativeNames(uris: [own])))
    #expect(try isRefused(AlternativeNames()))
    #expect(try isRefused(AlternativeNames(uris: ["spiffe://other.consul"])))
    #expect(try isRefused(AlternativeNames(uris: [own, own])))
    #expect(try isRefused(AlternativeNames(uris: ["\(own)/ns/default/dc/dc1/svc/web"])))
    #expect(try isRefused(AlternativeNames(dnsNames: ["server.dc1.consul"], uris: [own])))
  }

  @Test func aServerCertifiesIt() async throws {
    let server = try await TestServer(authority: AuthoritySettings())
    var roots = CARoots()
    while roots.activeID.isEmpty {
      await Task.yield()
      roots = try await server.query(ConnectCARoots()).value
    }
    let pem = try Self.request(AlternativeNames(uris: ["spiffe://\(roots.trustDomain)"]))
    let answer = try await server.backend.write(ConnectCASignIntermediate(signingRequest: pem), on: server.loop)
    let root = try SignedCertificate(pem: try #require(roots.roots.first).value.rootCert)
    #expect(try SignedCertificate(pem: answer).isSigned(by: root))
    await server.stop()
  }
}
