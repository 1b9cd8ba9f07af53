public import Basics
public import NIOSSL
import ProconsulCodec
import SwiftASN1

/// The subject alternative names of a certificate (RFC 5280, section 4.2.1.6).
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
    for name in CertificateFields(der: der)?.alternativeNames ?? [] {
      guard name.identifier.tagClass == .contextSpecific, let bytes = name.bytes else { continue }
      switch name.identifier.tagNumber {
      case 2: dnsNames.append(String(decoding: bytes, as: UTF8.self))
      case 6: uris.append(String(decoding: bytes, as: UTF8.self))
      case 7: if let address = IPAddress(bytes: Array(bytes)) { addresses.append(address) }
      default: break
      }
    }
  }

  /// Whether a name matches a host: equal ignoring case, or with `*` as the first label (RFC 6125).
  public func cover(_ host: String) -> Bool { dnsNames.contains { Self.name($0, covers: host) } }

  /// The same for a host that may be an IP address, which only the certificate's addresses can match.
  func match(_ host: String) -> Bool { IPAddress(host: host).map(addresses.contains) ?? cover(host) }

  static func name(_ name: String, covers host: String) -> Bool {
    // Only ASCII is folded and bytes are compared, because Unicode equates the Kelvin sign with a K.
    func labels(_ text: String) -> [ArraySlice<UInt8>] {
      let bytes = text.utf8.map(\.asciiLowercased)
      return bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    }
    let (pattern, wanted) = (
      labels(name), labels(host.hasSuffix(".") && !name.hasSuffix(".") ? String(host.dropLast()) : host)
    )
    guard pattern.count == wanted.count, !wanted[0].isEmpty, pattern[1...] == wanted[1...] else { return false }
    return pattern[0] == wanted[0] || pattern.count > 1 && pattern[0] == [UInt8(ascii: "*")]
  }
}
