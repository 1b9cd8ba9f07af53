import ProconsulSystem
import SwiftASN1
import X509

/// A subject name: attributes in order.
package struct SubjectName: Sendable, Equatable {
  package enum Attribute: Sendable, Equatable {
    case country, state, locality, street, postalCode, organization, organizationalUnit, commonName

    /// ITU-T X.520.
    var identifier: ASN1ObjectIdentifier {
      switch self {
      case .country: [2, 5, 4, 6]
      case .state: [2, 5, 4, 8]
      case .locality: [2, 5, 4, 7]
      case .street: [2, 5, 4, 9]
      case .postalCode: [2, 5, 4, 17]
      case .organization: [2, 5, 4, 10]
      case .organizationalUnit: [2, 5, 4, 11]
      case .commonName: [2, 5, 4, 3]
      }
    }
  }

  package var attributes: [(attribute: Attribute, value: String)]

  package init(_ attributes: [(attribute: Attribute, value: String)]) { self.attributes = attributes }
  package init(commonName: String) { self.init([(.commonName, commonName)]) }

  package static func == (a: SubjectName, b: SubjectName) -> Bool {
    a.attributes.elementsEqual(b.attributes) { $0 == $1 }
  }

  var distinguishedName: DistinguishedName {
    get throws(CertificatesError) {
      do {
        return try DistinguishedName(
          attributes.map { attribute, value in
            // The country is a printable string of two letters (RFC 5280, appendix A.1).
            attribute == .country
              ? try RelativeDistinguishedName.Attribute(type: attribute.identifier, printableString: value)
              : RelativeDistinguishedName.Attribute(type: attribute.identifier, utf8String: value)
          })
      } catch {
        throw .malformed(what: "subject", reason: CertificatesError.reason(of: error))
      }
    }
  }
}

/// Subject alternative names.
package struct AlternativeNames: Sendable, Equatable {
  package var dnsNames: [String]
  /// As text, IPv4 or IPv6.
  package var addresses: [String]
  package var uris: [String]

  package init(dnsNames: [String] = [], addresses: [String] = [], uris: [String] = []) {
    self.dnsNames = dnsNames
    self.addresses = addresses
    self.uris = uris
  }

  package var isEmpty: Bool { dnsNames.isEmpty && addresses.isEmpty && uris.isEmpty }

  init(_ names: SubjectAlternativeNames) {
    self.init()
    for name in names {
      switch name {
      case .dnsName(let name): dnsNames.append(name)
      case .uniformResourceIdentifier(let uri): uris.append(uri)
      case .ipAddress(let bytes):
        if let text = IPText.text(Array(bytes.bytes)) { addresses.append(text) }
      default: break
      }
    }
  }

  var general: SubjectAlternativeNames {
    get throws(CertificatesError) {
      var names: [GeneralName] = []
      for name in dnsNames {
        guard name.utf8.allSatisfy({ (0x21...0x7E).contains($0) }), !name.isEmpty else {
          throw .malformed(what: "DNS name", reason: "\"\(name)\" has characters that a DNS name cannot have")
        }
        names.append(.dnsName(name))
      }
      for address in addresses {
        guard let bytes = IPText.bytes(address) else { throw .notAnAddress(address) }
        names.append(.ipAddress(ASN1OctetString(contentBytes: bytes[...])))
      }
      for uri in uris {
        guard uri.utf8.allSatisfy({ (0x21...0x7E).contains($0) }), !uri.isEmpty else {
          throw .malformed(what: "URI", reason: "\"\(uri)\" has characters that a URI cannot have")
        }
        names.append(.uniformResourceIdentifier(uri))
      }
      return SubjectAlternativeNames(names)
    }
  }
}

/// The validity period of a certificate, in seconds since 1970.
package struct Validity: Sendable, Equatable {
  package let notBefore: Int64
  package let notAfter: Int64

  /// The years that certificates can carry: 1950 to 9999 (RFC 5280, section 4.1.2.5).
  static let range: ClosedRange<Int64> = -631_152_000...253_402_300_799

  /// - Throws: `CertificatesError.timeOutOfRange`
  package init(notBefore: Int64, notAfter: Int64) throws(CertificatesError) {
    guard Self.range.contains(notBefore), Self.range.contains(notAfter) else { throw .timeOutOfRange }
    self.notBefore = notBefore
    self.notAfter = notAfter
  }

  /// - Throws: `CertificatesError.timeOutOfRange`
  package init(from now: Int64, days: Int) throws(CertificatesError) {
    let (seconds, overflow) = Int64(days).multipliedReportingOverflow(by: 86400)
    let (end, overflow2) = now.addingReportingOverflow(seconds)
    guard !overflow, !overflow2 else { throw .timeOutOfRange }
    try self.init(notBefore: now, notAfter: end)
  }
}

/// What goes into a certificate.
package struct CertificateTemplate: Sendable {
  package enum Role: Sendable, Equatable {
    /// May sign certificates; `pathLengthMax` limits the number of intermediate CAs below it, nil for no limit.
    case authority(pathLengthMax: Int?)
    case leaf
  }

  /// What the key may be used for (RFC 5280, section 4.2.1.3).
  package struct Usages: OptionSet, Sendable {
    package let rawValue: Int
    package init(rawValue: Int) { self.rawValue = rawValue }
    package static let digitalSignature = Usages(rawValue: 1)
    package static let keyEncipherment = Usages(rawValue: 2)
    package static let dataEncipherment = Usages(rawValue: 4)
    package static let keyAgreement = Usages(rawValue: 8)
    package static let certificateSigning = Usages(rawValue: 16)
    package static let revocationListSigning = Usages(rawValue: 32)
  }

  package enum ExtendedUsage: Sendable {
    case serverAuthentication, clientAuthentication
  }

  package var role: Role
  package var subject: SubjectName
  package var names = AlternativeNames()
  package var validity: Validity
  package var usages: Usages
  package var extendedUsages: [ExtendedUsage] = []
  /// Name constraints: the only DNS domains for which this CA may issue certificates; empty for all.
  package var permittedDomains: [String] = []
  package var serial = CertificateSerial.random()

  package init(_ role: Role, subject: SubjectName, validity: Validity, usages: Usages) {
    self.role = role
    self.subject = subject
    self.validity = validity
    self.usages = usages
  }
}

/// A serial number, unique per CA.
package struct CertificateSerial: Sendable, Hashable, CustomStringConvertible {
  package let value: UInt128

  package init(_ value: UInt128) { self.value = value }

  /// 127 random bits: enough to be unique, and positive in every encoding.
  package static func random() -> CertificateSerial { CertificateSerial(UInt128.random(in: 1...(.max >> 1))) }

  /// Decimal.
  package var description: String { String(value) }

  var bytes: [UInt8] { (0..<16).reversed().map { UInt8(truncatingIfNeeded: value >> UInt128($0 * 8)) } }
}

/// Converts IP addresses between text and bytes.
enum IPText {
  static func bytes(_ text: String) -> [UInt8]? {
    if let four = Platform.parseIPv4(text) { return withUnsafeBytes(of: four.bigEndian) { Array($0) } }
    guard let six = Platform.parseIPv6(text) else { return nil }
    return withUnsafeBytes(of: (six.high.bigEndian, six.low.bigEndian)) { Array($0) }
  }

  static func text(_ bytes: [UInt8]) -> String? {
    guard bytes.count == 4 || bytes.count == 16 else { return nil }
    return bytes.withUnsafeBytes { Platform.format(address: $0) }
  }
}

/// Bytes as `0a:1f:c0`.
package enum HexadecimalPairs {
  package static func text(_ bytes: some Sequence<UInt8>) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: ":")
  }
}
