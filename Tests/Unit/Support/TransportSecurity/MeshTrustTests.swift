import Basics
import ProconsulCertificates
import Testing

@testable import TransportSecurity

/// Which certificates count as those of a mesh.
struct MeshTrustTests {
  private static let web = "spiffe://mesh.consul/ns/default/dc/dc1/svc/web"

  private let root: CertificateAuthority
  private let trust: MeshTrust

  init() throws {
    root = try Self.authority("root")
    trust = try MeshTrust(roots: [root.certificate.der], trustDomain: "mesh.consul")
  }

  private static func template(_ name: String, role: CertificateTemplate.Role, daysAgo: Int64 = 1) throws
    -> CertificateTemplate
  {
    let validity = try Validity(from: Int64(WallClock.seconds) - daysAgo * 86400, days: 3)
    return CertificateTemplate(
      role, subject: SubjectName(commonName: name), validity: validity,
      usages: role == .leaf ? .digitalSignature : [.digitalSignature, .certificateSigning])
  }

  private static func authority(_ name: String) throws -> CertificateAuthority {
    try .root(template(name, role: .authority(pathLengthMax: nil)), key: .generate(.p256))
  }

  private func leaf(
    from authority: CertificateAuthority, daysAgo: Int64 = 1, _ change: (inout CertificateTemplate) -> Void = { _ in }
  ) throws -> [UInt8] {
    var template = try Self.template("web", role: .leaf, daysAgo: daysAgo)
    template.names.uris = [Self.web]
    template.extendedUsages = [.clientAuthentication, .serverAuthentication]
    change(&template)
    return try authority.sign(template, for: PrivateKey.generate(.p256).publicKey).der
  }

  private func expectRefusal(of chain: [[UInt8]], as role: TLSRole = .client) async {
    await #expect(throws: ConnectionFailure.self) { try await trust.identity(of: chain, as: role) }
  }

  @Test(arguments: [TLSRole.client, .server])
  func aLeafOfTheRootHasItsIdentity(_ role: TLSRole) async throws {
    #expect(try await trust.identity(of: [leaf(from: root)], as: role) == Self.web)
  }

  @Test func aLeafOfANewRootCountsWithTheCrossSignature() async throws {
    let successor = try Self.authority("successor")
    let cross = try root.crossSign(
      successor.certificate, Self.template("successor", role: .authority(pathLengthMax: nil)))
    let leaf = try leaf(from: successor)
    await expectRefusal(of: [leaf])
    #expect(try await trust.identity(of: [leaf, cross.der], as: .client) == Self.web)
  }

  @Test func anAuthorityOfTheSameNameIsNotTrustedEvenIfItIsSent() async throws {
    let impostor = try Self.authority("root")
    await expectRefusal(of: [try leaf(from: impostor), impostor.certificate.der])
  }

  @Test func aLeafCannotSignOthers() async throws {
    let key = try PrivateKey.generate(.p256)
    let member = try root.sign(Self.template("member", role: .leaf), for: key.publicKey)
    await expectRefusal(of: [try leaf(from: CertificateAuthority(member, key: key)), member.der])
  }

  @Test(arguments: [10, -10] as [Int64]) func aLeafCountsOnlyWithinItsValidity(daysAgo: Int64) async throws {
    await expectRefusal(of: [try leaf(from: root, daysAgo: daysAgo)])
  }

  @Test func aLeafForServersDoesNotMakeACaller() async throws {
    let leaf = try leaf(from: root) { $0.extendedUsages = [.serverAuthentication] }
    await expectRefusal(of: [leaf], as: .client)
    #expect(try await trust.identity(of: [leaf], as: .server) == Self.web)
  }

  @Test(arguments: [[], [web, web + "2"], ["spiffe://other.consul/ns/default/dc/dc1/svc/web"]])
  func aLeafNeedsExactlyOneIdentityOfThisMesh(_ uris: [String]) async throws {
    await expectRefusal(of: [try leaf(from: root) { $0.names.uris = uris }])
  }

  @Test(arguments: [[], [[]], [[0x30, 0x80]]] as [[[UInt8]]])
  func whatIsNoCertificateIsRefused(_ chain: [[UInt8]]) async {
    await expectRefusal(of: chain)
  }
}
