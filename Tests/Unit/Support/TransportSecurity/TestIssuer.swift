import Crypto
import Foundation
import NIOSSL
import SwiftASN1
import X509

@testable import TransportSecurity

/// A certificate with its key, which signs others whether or not it is a CA.
struct TestIssuer {
  enum Key: CaseIterable {
    case p256, p384, p521, ed25519

    func generate() -> Certificate.PrivateKey {
      switch self {
      case .p256: .init(P256.Signing.PrivateKey())
      case .p384: .init(P384.Signing.PrivateKey())
      case .p521: .init(P521.Signing.PrivateKey())
      case .ed25519: .init(Curve25519.Signing.PrivateKey())
      }
    }
  }

  let key: Certificate.PrivateKey
  private let subject: DistinguishedName
  let certificate: NIOSSLCertificate
  let pem: String

  /// - Parameters:
  ///   - names: DNS names, or `127.0.0.1`.
  ///   - days: the period of validity, counted from now.
  init(
    _ name: String, isCA: Bool = false, names: [String] = [], by issuer: TestIssuer? = nil,
    key: Certificate.PrivateKey = Key.p256.generate(), days: ClosedRange<Double> = -1...1,
    only usage: ExtendedKeyUsage.Usage? = nil
  ) throws {
    self.key = key
    subject = try DistinguishedName { CommonName(name) }
    let alternatives = names.map { name -> GeneralName in
      name == "127.0.0.1" ? .ipAddress(ASN1OctetString(contentBytes: [127, 0, 0, 1])) : .dnsName(name)
    }
    let extensions = try Certificate.Extensions {
      Critical(isCA ? BasicConstraints.isCertificateAuthority(maxPathLength: nil) : .notCertificateAuthority)
      if !names.isEmpty { SubjectAlternativeNames(alternatives) }
      if let usage { try ExtendedKeyUsage([usage]) }
    }
    pem = try Certificate(
      version: .v3, serialNumber: .init(), publicKey: key.publicKey, notValidBefore: Date() + days.lowerBound * 86400,
      notValidAfter: Date() + days.upperBound * 86400, issuer: issuer?.subject ?? subject, subject: subject,
      extensions: extensions, issuerPrivateKey: issuer?.key ?? key
    ).serializeAsPEM().pemString
    certificate = try NIOSSLCertificate(bytes: Array(pem.utf8), format: .pem)
  }

  func pair(with intermediates: TestIssuer...) throws -> CertificatePair {
    try CertificatePair(
      pem: ([self] + intermediates).map(\.pem).joined(separator: "\n"), key: key.serializeAsPEM().pemString)
  }
}

extension TrustStore {
  convenience init(of issuers: TestIssuer...) { self.init(issuers.map(\.certificate)) }
}
