import Basics
import Model
import NIOSSL
import ProconsulCertificates
import ProconsulProxySpec
@testable import ProconsulDataPlane
@testable import TransportSecurity

/// Issues mesh certificates that are valid for a day.
struct TestCA {
  static let trustDomain = "own.consul"

  private let authority: CertificateAuthority
  private let validity: Validity

  init() throws {
    validity = try Validity(notBefore: WallClock.seconds - 60, notAfter: WallClock.seconds + 86400)
    let template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(commonName: "root"), validity: validity,
      usages: .certificateSigning)
    authority = try .root(template, key: .generate(.p256))
  }

  static func uri(of service: String) -> String { "spiffe://\(trustDomain)/ns/default/dc/dc1/svc/\(service)" }

  func identity(of service: String) throws -> ProxyIdentity {
    let key = try ProconsulCertificates.PrivateKey.generate(.p256)
    var template = CertificateTemplate(
      .leaf, subject: SubjectName(commonName: service), validity: validity, usages: .digitalSignature)
    template.names.uris = [Self.uri(of: service)]
    var identity = ProxyIdentity()
    identity.certificate = try authority.sign(template, for: key.publicKey).pem
    identity.privateKey = Secret(key.pem)
    identity.roots = [authority.certificate.pem]
    return identity
  }

  func context(of service: String, isServer: Bool, protocols: [String] = []) throws -> NIOSSLContext {
    var parameters = TLSParameters(try identity(of: service), isServer: isServer)
    parameters.protocols = protocols
    return try parameters.makeContext().library
  }
}
