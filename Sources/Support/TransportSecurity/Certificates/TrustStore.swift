package import NIOSSL
import SwiftASN1

/// The certificates that verify a peer.
///
/// As in Go, each of them is trusted as it is, whoever issued it: an intermediate CA needs no root, and a certificate that
/// is no CA stands for itself alone.
package final class TrustStore: Sendable {
  private struct Entry {
    /// As the TLS library needs it.
    let certificate: NIOSSLCertificate
    let subject: [UInt8]
    let issuer: [UInt8]
    let isAuthority: Bool
    /// The ends of TLS that it may stand for.
    let roles: [TLSRole]
  }

  /// The certificates that apply to one end of TLS at one time.
  struct Selection {
    let authorities: [NIOSSLCertificate]
    /// The certificates that are no CAs, and that none of the authorities has issued.
    let pinned: [NIOSSLCertificate]
    /// When the first of the authorities expires, in seconds since 1970.
    let expiry: Int
  }

  /// Stands for the keychain of macOS, whose certificates only the system can read.
  static let keychain = TrustStore([])

  private let entries: [Entry]

  package init(_ certificates: [NIOSSLCertificate]) {
    entries = certificates.compactMap { certificate in
      guard let der = try? certificate.toDERBytes(), let fields = CertificateFields(der: der) else { return nil }
      let isIntermediate = fields.isAuthority && fields.issuer != fields.subject
      return Entry(
        certificate: (isIntermediate ? Self.markedAsTrusted(der) : nil) ?? certificate, subject: Array(fields.subject),
        issuer: Array(fields.issuer), isAuthority: fields.isAuthority, roles: [.client, .server].filter(fields.allows))
    }
  }

  /// The TLS library checks neither the purposes of a trusted certificate nor the expiry of an intermediate one, and it
  /// tries only the first of several CAs with one name. So it gets only the CAs that are usable.
  ///
  /// - Parameter now: seconds since 1970.
  func selection(for role: TLSRole, now: Int) -> Selection {
    let usable = entries.filter { $0.roles.contains(role) && now <= $0.certificate.notValidAfter }
    let authorities = usable.filter(\.isAuthority)
    let pinned = usable.filter { entry in
      !entry.isAuthority && (entry.issuer == entry.subject || !authorities.contains { $0.subject == entry.issuer })
    }
    return Selection(
      authorities: authorities.map(\.certificate), pinned: pinned.map(\.certificate),
      expiry: authorities.map { Int($0.certificate.notValidAfter) }.min() ?? .max)
  }

  /// The trusted certificates that have the name of this certificate's issuer.
  func issuers(of certificate: NIOSSLCertificate) -> [NIOSSLCertificate] {
    guard let issuer = certificate.fields?.issuer else { return [] }
    return entries.filter { $0.subject[...] == issuer }.map(\.certificate)
  }

  /// The TLS library ends a chain only at a self-signed certificate, or at one with trust settings. These follow the
  /// certificate in a PEM block of their own kind, as `openssl x509 -addtrust` writes it.
  private static func markedAsTrusted(_ der: [UInt8]) -> NIOSSLCertificate? {
    var settings = DER.Serializer()
    try? settings.appendConstructedNode(identifier: .sequence) {
      try $0.serializeSequenceOf([TLSRole.client.purpose, TLSRole.server.purpose])
    }
    let pem = PEMDocument(type: "TRUSTED CERTIFICATE", derBytes: der + settings.serializedBytes).pemString
    return try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)).first
  }
}
