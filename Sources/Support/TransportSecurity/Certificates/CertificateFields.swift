import NIOSSL
import SwiftASN1

/// The fields of a certificate that the TLS library does not expose (RFC 5280, section 4.1).
///
/// They are decoded here because the TLS library accepts kinds of keys and signatures that swift-certificates cannot represent.
struct CertificateFields {
  private let isVersion1: Bool
  private let extensions: [[ASN1Node]]
  /// In DER.
  let issuer: ArraySlice<UInt8>
  /// In DER.
  let subject: ArraySlice<UInt8>

  /// Nil if the certificate is malformed.
  init?(der: [UInt8]) {
    guard var fields = (try? DER.parse(der))?.children.first?.children else { return nil }
    isVersion1 = fields.first?.identifier != ASN1Identifier(tagWithNumber: 0, tagClass: .contextSpecific)
    if !isVersion1 { fields.removeFirst() }
    // Serial number, signature algorithm, issuer, validity, subject, key.
    guard fields.count >= 6 else { return nil }
    issuer = fields[2].encodedBytes
    subject = fields[4].encodedBytes
    let list = fields.first { $0.identifier == ASN1Identifier(tagWithNumber: 3, tagClass: .contextSpecific) }
    extensions = list?.children.first?.children.map(\.children) ?? []
  }

  var alternativeNames: [ASN1Node] {
    let lists = values(of: [2, 5, 29, 17])
    // With two lists, programs would disagree about whose certificate it is.
    return lists.count == 1 ? lists[0]?.children ?? [] : []
  }

  /// Whether its key may sign certificates. Version 1 has no extensions that could say so.
  var isAuthority: Bool {
    if isVersion1 { return true }
    let flag = values(of: [2, 5, 29, 19]).first??.children.first
    guard let flag, flag.identifier == .boolean, flag.bytes != [0] else { return false }
    guard let usage = values(of: [2, 5, 29, 15]).first else { return true }
    // The first byte counts the unused bits, and `keyCertSign` is bit 5.
    return (usage?.bytes?.dropFirst().first ?? 0) & 0x04 != 0
  }

  /// Whether the extended key usage, if there is one, includes this end of TLS.
  func allows(_ role: TLSRole) -> Bool {
    guard let purposes = values(of: [2, 5, 29, 37]).first else { return true }
    let anyPurpose: ASN1ObjectIdentifier = [2, 5, 29, 37, 0]
    return purposes?.children.contains { [role.purpose, anyPurpose].contains($0.objectIdentifier) } == true
  }

  /// The values of the extensions of one kind; nil for a value that is malformed.
  private func values(of kind: ASN1ObjectIdentifier) -> [ASN1Node?] {
    extensions.filter { $0.first?.objectIdentifier == kind }.map { $0.last?.bytes.flatMap { try? DER.parse($0) } }
  }
}

extension NIOSSLCertificate {
  var fields: CertificateFields? { (try? toDERBytes()).flatMap(CertificateFields.init) }
}

/// An end of a TLS connection.
package enum TLSRole: Sendable {
  case client
  case server

  /// Its extended key usage (RFC 5280, section 4.2.1.12).
  var purpose: ASN1ObjectIdentifier { self == .server ? [1, 3, 6, 1, 5, 5, 7, 3, 1] : [1, 3, 6, 1, 5, 5, 7, 3, 2] }
  var peer: TLSRole { self == .server ? .client : .server }
}

extension ASN1Node {
  fileprivate var children: [ASN1Node] {
    guard case .constructed(let nodes) = content else { return [] }
    return Array(nodes)
  }

  fileprivate var objectIdentifier: ASN1ObjectIdentifier? { try? ASN1ObjectIdentifier(derEncoded: self) }

  var bytes: ArraySlice<UInt8>? { if case .primitive(let bytes) = content { bytes } else { nil } }
}
