import Crypto
import SwiftASN1
import X509

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// A CA certificate with its private key.
package struct CertificateAuthority: Sendable {
  package let certificate: SignedCertificate
  package let key: PrivateKey

  /// - Throws: `CertificatesError.keyMismatch`
  package init(_ certificate: SignedCertificate, key: PrivateKey) throws(CertificatesError) {
    guard certificate.publicKey == key.publicKey else { throw .keyMismatch }
    self.certificate = certificate
    self.key = key
  }

  /// Creates a self-signed root CA.
  package static func root(_ template: CertificateTemplate, key: PrivateKey) throws(CertificatesError)
    -> CertificateAuthority
  {
    let certificate = try Issuer(
      name: try template.subject.distinguishedName, key: key, keyIdentifier: key.publicKey.identifier
    ).certificate(template, for: key.publicKey)
    return try CertificateAuthority(certificate, key: key)
  }

  /// Issues a certificate for a public key.
  package func sign(_ template: CertificateTemplate, for publicKey: PublicKey) throws(CertificatesError)
    -> SignedCertificate
  {
    try issuer.certificate(template, for: publicKey)
  }

  /// Issues a certificate for the key and the subject of a request. The template's subject is ignored.
  package func sign(_ template: CertificateTemplate, withSubjectOf request: SigningRequest) throws(CertificatesError)
    -> SignedCertificate
  {
    try issuer.certificate(template, for: request.publicKey, subject: request.subject)
  }

  /// Cross-signs another authority, so that clients that trust this one trust that one, too. The template's subject is ignored.
  /// The key identifier is that of the other authority's own certificate, which its leaf certificates refer to.
  package func crossSign(
    _ other: SignedCertificate, _ template: CertificateTemplate
  ) throws(CertificatesError) -> SignedCertificate {
    try issuer.certificate(
      template, for: other.publicKey, subject: other.certificate.subject, keyIdentifier: other.keyIdentifier)
  }

  private var issuer: Issuer {
    Issuer(name: certificate.certificate.subject, key: key, keyIdentifier: certificate.keyIdentifier)
  }
}

private struct Issuer {
  let name: DistinguishedName
  let key: PrivateKey
  let keyIdentifier: [UInt8]

  func certificate(
    _ template: CertificateTemplate, for publicKey: PublicKey, subject: DistinguishedName? = nil,
    keyIdentifier: [UInt8]? = nil
  ) throws(CertificatesError) -> SignedCertificate {
    let subject = if let subject { subject } else { try template.subject.distinguishedName }
    let names = try template.names.general
    do {
      let certificate = try Certificate(
        version: .v3, serialNumber: Certificate.SerialNumber(bytes: template.serial.bytes), publicKey: publicKey.key,
        notValidBefore: Date(timeIntervalSince1970: Double(template.validity.notBefore)),
        notValidAfter: Date(timeIntervalSince1970: Double(template.validity.notAfter)), issuer: name, subject: subject,
        extensions: try extensions(template, names, keyIdentifier ?? publicKey.identifier, subject),
        issuerPrivateKey: key.signer)
      return try SignedCertificate(certificate)
    } catch {
      throw .signing(reason: CertificatesError.reason(of: error))
    }
  }

  private func extensions(
    _ template: CertificateTemplate, _ names: SubjectAlternativeNames, _ subjectKeyIdentifier: [UInt8],
    _ subject: DistinguishedName
  ) throws -> Certificate.Extensions {
    var extensions = Certificate.Extensions()
    let usages = template.usages
    try extensions.append(
      Certificate.Extension(
        KeyUsage(
          digitalSignature: usages.contains(.digitalSignature), keyEncipherment: usages.contains(.keyEncipherment),
          dataEncipherment: usages.contains(.dataEncipherment), keyAgreement: usages.contains(.keyAgreement),
          keyCertSign: usages.contains(.certificateSigning), cRLSign: usages.contains(.revocationListSigning)),
        critical: true))
    if !template.extendedUsages.isEmpty {
      let list = template.extendedUsages.map { usage -> ExtendedKeyUsage.Usage in
        usage == .serverAuthentication ? .serverAuth : .clientAuth
      }
      try extensions.append(Certificate.Extension(try ExtendedKeyUsage(list), critical: false))
    }
    let constraints: BasicConstraints =
      switch template.role {
      case .authority(let pathLengthMax): .isCertificateAuthority(maxPathLength: pathLengthMax)
      case .leaf: .notCertificateAuthority
      }
    try extensions.append(Certificate.Extension(constraints, critical: true))
    try extensions.append(
      Certificate.Extension(SubjectKeyIdentifier(keyIdentifier: subjectKeyIdentifier[...]), critical: false))
    try extensions.append(
      Certificate.Extension(AuthorityKeyIdentifier(keyIdentifier: keyIdentifier[...]), critical: false))
    if !template.names.isEmpty {
      // Critical if there is no subject (RFC 5280, section 4.2.1.6).
      try extensions.append(Certificate.Extension(names, critical: subject.isEmpty))
    }
    if !template.permittedDomains.isEmpty {
      let permitted = NameConstraints(permittedSubtrees: template.permittedDomains.map { .dnsName($0) })
      try extensions.append(Certificate.Extension(permitted, critical: true))
    }
    return extensions
  }
}

/// An issued certificate.
package struct SignedCertificate: Sendable {
  let certificate: Certificate
  package let der: [UInt8]

  init(_ certificate: Certificate) throws {
    self.certificate = certificate
    var coder = DER.Serializer()
    try coder.serialize(certificate)
    der = coder.serializedBytes
  }

  /// Reads the first certificate in a PEM text.
  ///
  /// - Throws: `CertificatesError.malformed`
  package init(pem: String) throws(CertificatesError) {
    guard let first = try Self.chain(pem: pem).first else {
      throw .malformed(what: "certificate", reason: "no certificate in the PEM text")
    }
    self = first
  }

  /// All certificates in a PEM text, in order. Other blocks are skipped.
  package static func chain(pem: String) throws(CertificatesError) -> [SignedCertificate] {
    let documents = try PEMText.blocks(pem, what: "certificate").filter { $0.discriminator == "CERTIFICATE" }
    do {
      return try documents.map { try SignedCertificate(try Certificate(pemDocument: $0)) }
    } catch {
      throw .malformed(what: "certificate", reason: CertificatesError.reason(of: error))
    }
  }

  package var pem: String { Self.pem(der: der) }

  /// Encodes a DER certificate as PEM without parsing it.
  package static func pem(der: [UInt8]) -> String { PEMDocument(type: "CERTIFICATE", derBytes: der).pemString + "\n" }

  package var publicKey: PublicKey { PublicKey(certificate.publicKey) }

  /// The subject, in the notation of RFC 4514.
  package var subject: String { certificate.subject.description }

  /// The SHA-1 fingerprint, as tools display it. Not used for security.
  package var fingerprint: [UInt8] { Array(Insecure.SHA1.hash(data: der)) }

  /// Seconds since 1970.
  package var notBefore: Int64 { Int64(certificate.notValidBefore.timeIntervalSince1970) }
  /// Seconds since 1970.
  package var notAfter: Int64 { Int64(certificate.notValidAfter.timeIntervalSince1970) }

  /// Nil for serial numbers longer than 128 bits, which other CAs may use.
  package var serial: CertificateSerial? {
    let bytes = certificate.serialNumber.bytes.drop { $0 == 0 }
    guard bytes.count <= 16 else { return nil }
    return CertificateSerial(bytes.reduce(UInt128(0)) { $0 << 8 | UInt128($1) })
  }

  /// The serial number of any length, most significant byte first, without leading zeros.
  package var serialBytes: [UInt8] {
    let bytes = certificate.serialNumber.bytes.drop { $0 == 0 }
    return bytes.isEmpty ? [0] : Array(bytes)
  }

  package var names: AlternativeNames {
    guard let names = try? certificate.extensions.subjectAlternativeNames else { return AlternativeNames() }
    return AlternativeNames(names)
  }

  package var isAuthority: Bool {
    if case .isCertificateAuthority? = try? certificate.extensions.basicConstraints { true } else { false }
  }

  /// The subject key identifier, which certificates below this one refer to. It need not be `PublicKey.identifier`.
  package var keyIdentifier: [UInt8] {
    guard let told = try? certificate.extensions.subjectKeyIdentifier else { return publicKey.identifier }
    return Array(told.keyIdentifier)
  }

  /// Checks the signature only, neither names nor validity.
  package func isSigned(by authority: SignedCertificate) -> Bool {
    authority.certificate.publicKey.isValidSignature(certificate.signature, for: certificate)
      && certificate.issuer == authority.certificate.subject
  }
}
