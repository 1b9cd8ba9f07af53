public import Basics
public import NIOSSL
import ProconsulCodec
import SwiftASN1

/// The subject alternative names of a certificate (RFC 5280, section 4.2.1.6).
///
/// Only that extension is decoded: the TLS library accepts kinds of keys and signatures that swift-certificates cannot represent.
public struct CertificateNames: Sendable, Equatable {
  public private(set) var dnsNames: [String] = []
  public private(set) var addresses: [IPAddress] = []
  public private(set) var uris: [String] = []

  /// Whether it has a SPIFFE ID, as all certificates from the Connect CA do.
  public var hasWorkloadIdentity: Bool { uris.contains { $0.hasPrefix("spiffe:") } }

  public init(_ certificate: NIOSSLCertificate) {
    self.init(der: (try? certificate.toDERBytes()) ?? [])
  }

  /// An unparsable certificate has no names, and so matches no identity.
  init(der: [UInt8]) {
    for name in (try? Self.generalNames(in: der)) ?? [] {
      guard name.identifier.tagClass == .contextSpecific, case .primitive(let bytes) = name.content else { continue }
      switch name.identifier.tagNumber {
      case 2: dnsNames.append(String(decoding: bytes, as: UTF8.self))
      case 6: uris.append(String(decoding: bytes, as: UTF8.self))
      case 7: if let address = IPAddress(bytes: Array(bytes)) { addresses.append(address) }
      default: break
      }
    }
  }

  private static func generalNames(in der: [UInt8]) throws -> [ASN1Node] {
    let extensionsTag = ASN1Identifier(tagWithNumber: 3, tagClass: .contextSpecific)
    let subjectAlternativeName: ASN1ObjectIdentifier = [2, 5, 29, 17]
    let fields = try DER.parse(der).children.first?.children ?? []
    let extensions = fields.first { $0.identifier == extensionsTag }?.children.first?.children ?? []
    let matches = try extensions.map(\.children).filter { parts in
      try parts.first.map { try ASN1ObjectIdentifier(derEncoded: $0) } == subjectAlternativeName
    }
    // With two of them, programs would disagree about whose certificate it is.
    guard matches.count == 1, let value = matches[0].last else { return [] }
    return try DER.parse(ASN1OctetString(derEncoded: value).bytes).children
  }

  /// Whether a name matches a host: equal ignoring case, or with `*` as the first label (RFC 6125).
  public func cover(_ host: String) -> Bool {
    let host = (host.hasSuffix(".") ? host.dropLast() : host[...]).lowercased()
    return dnsNames.contains { name in
      let name = name.lowercased()
      if name == host { return true }
      guard name.hasPrefix("*."), let dot = host.firstIndex(of: ".") else { return false }
      return host[dot...] == name.dropFirst()
    }
  }
}

extension ASN1Node {
  fileprivate var children: [ASN1Node] {
    guard case .constructed(let nodes) = content else { return [] }
    return Array(nodes)
  }
}
