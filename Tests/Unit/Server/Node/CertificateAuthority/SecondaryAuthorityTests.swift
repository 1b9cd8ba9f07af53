import Model
import ProconsulCertificates
import ProconsulTestIsolation
import Testing

@testable import ProconsulCA
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// The certificate authority of a datacenter whose roots are those of another one.
@Suite(.exclusive) struct SecondaryAuthorityTests {
  /// The certificate of a service, signed by a server, with the chain that comes with it.
  private static func leaf(of service: String, from server: TestServer, _ datacenter: String) async throws
    -> [SignedCertificate]
  {
    let roots = try await server.read(ConnectCARoots())
    let identity = SPIFFEIdentity(
      trustDomain: roots.trustDomain, .service(namespace: "default", datacenter: datacenter, name: service))
    let request = try SigningRequest(
      subject: SubjectName([]), names: AlternativeNames(uris: [identity.uri]), key: try PrivateKey.generate(.p256))
    let issued = try await server.manage(ConnectCASign(signingRequest: request.pem))
    return try SignedCertificate.chain(pem: issued.certPEM)
  }

  private static func certificate(_ root: CARoot) throws -> SignedCertificate {
    try SignedCertificate(pem: root.rootCert)
  }

  private static func active(_ server: TestServer) -> CARoot? { server.node.store.current.activeCARoot }

  @Test func leavesAreSignedBelowTheRootOfThePrimary() async throws {
    let pair = try await Federation(hasMesh: true)
    try await eventually { Self.active(pair.second) != nil }
    let root = try #require(Self.active(pair.first))
    let here = try await pair.second.read(ConnectCARoots())
    let there = try await pair.first.read(ConnectCARoots())
    #expect(here.activeID == there.activeID && here.trustDomain == there.trustDomain && here.roots.count == 1)

    let chain = try await Self.leaf(of: "web", from: pair.second, "dc2")
    #expect(chain.count == 2 && chain[1].isAuthority)
    #expect(chain[0].isSigned(by: chain[1]))
    #expect(try chain[1].isSigned(by: Self.certificate(root)))
    #expect(here.roots.first?.value.signingKeyID == HexadecimalPairs.text(chain[1].keyIdentifier))

    // The primary is not needed for more of them.
    try await eventually { pair.isEqual }
    await pair.first.stop()
    #expect(try await Self.leaf(of: "db", from: pair.second, "dc2").last?.der == chain[1].der)
    await pair.second.stop()
  }

  @Test func anotherRootOfThePrimaryIsFollowed() async throws {
    let pair = try await Federation(hasMesh: true)
    try await eventually { Self.active(pair.second) != nil }
    let old = try #require(Self.active(pair.first))
    var wanted = CAConfiguration()
    wanted.provider = "consul"
    wanted.config["PrivateKeyBits"] = 384
    try await pair.first.manage(ConnectCAConfigurationSet(wanted))
    let new = try #require(Self.active(pair.first))
    #expect(new.id != old.id)
    try await eventually { Self.active(pair.second)?.id == new.id }
    // Both are trusted, and who knows only the old one finds a way to it.
    let roots = pair.second.node.store.current.caRoots.value.map(\.value)
    #expect(Set(roots.map(\.id)) == [old.id, new.id])
    let chain = try await Self.leaf(of: "web", from: pair.second, "dc2")
    #expect(chain.count == 3)
    #expect(chain[0].isSigned(by: chain[1]))
    #expect(try chain[1].isSigned(by: Self.certificate(new)))
    #expect(chain[1].isSigned(by: chain[2]))
    #expect(try chain[2].isSigned(by: Self.certificate(old)))
    try await eventually { pair.second.node.store.current.caProviderStates.count == 1 }
    await pair.stop()
  }

  // MARK: decisions

  private static let now: Int64 = 1_800_000_000

  /// A root with an intermediate certificate below it that lives from now on for a thousand seconds.
  private static func signing() throws -> SigningRoot {
    let maker = RootCertificateBuilder(clusterID: "c", options: try ProviderOptions(DynamicMap()))
    let authority = try maker.make(serial: 1, now: now)
    let key = try PrivateKey.generate(.p256)
    let request = try SigningRequest(
      subject: SubjectName([]), names: AlternativeNames(uris: ["spiffe://c.consul"]), key: key, isAuthority: true)
    let certificate = try IntermediateSigningRequest(pem: request.pem).sign(
      authority, trustDomain: "c.consul", lifetime: .seconds(1000), serial: 2,
      now: now + LeafSigningRequest.clockSkew)
    let root = try CARoot(pem: authority.certificate.pem, clusterID: "c")
    return SigningRoot(root: root, chain: try SigningChain(certificate, under: root))
  }

  @Test func anIntermediateCertificateIsRenewedAfterHalfOfItsLife() throws {
    let signing = try Self.signing()
    #expect(!signing.chain.isDue(at: Self.now + 499, under: signing.root))
    #expect(signing.chain.isDue(at: Self.now + 500, under: signing.root))
    #expect(!signing.chain.isOverdue(at: Self.now + 599) && signing.chain.isOverdue(at: Self.now + 600))
    // No other would last longer.
    var ending = signing.root
    ending.notAfter = Timestamp(unixSeconds: Self.now + 1000)
    #expect(!signing.chain.isDue(at: Self.now + 500, under: ending))
  }

  @Test func theRecordNamesTheCertificateThatSigns() throws {
    let signing = try Self.signing()
    #expect(try !SigningChain(recordedIn: signing.root).isIntermediate)
    var root = signing.root.signing(with: signing.chain)
    // Consul leaves former intermediates in the record.
    root.intermediateCerts.insert(try Self.signing().chain.certificate.pem, at: 0)
    #expect(try SigningChain(recordedIn: root).pems == [signing.chain.certificate.pem])
  }

  @Test func rootsThatThePrimaryDoesNotHaveStayUntilTheirLeavesHaveExpired() throws {
    let signing = try Self.signing()
    var own = CARoot()
    (own.id, own.active, own.modifyIndex) = ("own", true, 7)
    func roots(_ local: [CARoot], at now: Int64) -> [CARoot] {
      signing.roots(
        primary: [signing.root], local: local, leafLifetime: .hours(1), now: Timestamp(unixSeconds: now))
    }
    let both = roots([own], at: Self.now)
    #expect(both.count == 2 && both.filter(\.active).map(\.id) == [signing.root.id])
    #expect(both.first { $0.id == "own" }?.rotatedOutAt == Timestamp(unixSeconds: Self.now))
    // Nothing changes until then.
    #expect(roots(both, at: Self.now + 7199) == both)
    #expect(roots(both, at: Self.now + 7200).map(\.id) == [signing.root.id])
  }

  @Test func theOldRootSignsUntilThereIsSomethingBelowTheNewOne() throws {
    let signing = try Self.signing()
    var new = CARoot()
    (new.id, new.active) = ("new", true)
    var replaced = signing.root.retired(at: Timestamp(unixSeconds: Self.now))
    replaced.intermediateCerts = []
    let roots = signing.roots(
      primary: [new, replaced], local: [signing.root], leafLifetime: .hours(1), now: Timestamp(unixSeconds: Self.now))
    #expect(roots.count == 2 && roots.filter(\.active).map(\.id) == [signing.root.id])
    #expect(roots.first(where: \.active)?.intermediateCerts == [signing.chain.certificate.pem])
  }
}
