import Model
import TransportSecurity

/// Chooses among the certificates of a listener by the SNI, as Envoy does: an exact name first, then a wildcard, and otherwise
/// the first certificate.
struct CertificateSelector: Sendable {
  /// PEM.
  struct Source: Hashable, Sendable {
    let certificate: String
    let privateKey: Secret
  }

  /// By DNS name, in lowercase.
  private var certificates: [String: CertificatePair] = [:]

  /// - Throws: if a certificate is unusable, which would otherwise show only in the handshakes that choose it.
  init(_ sources: [Source]) throws {
    for source in sources {
      let pair = try CertificatePair(pem: source.certificate, key: source.privateKey.revealed)
      guard pair.isUsable else { throw TLSError.certificate(.keyMismatch) }
      for name in CertificateNames(pair.chain[0]).dnsNames.map(\.asciiLowercased) where certificates[name] == nil {
        certificates[name] = pair
      }
    }
  }

  /// Nil stands for the first certificate.
  func certificate(for serverName: String?) -> CertificatePair? {
    guard let name = serverName?.asciiLowercased else { return nil }
    return certificates[name] ?? name.cut(at: ".").after.flatMap { certificates["*." + $0] }
  }
}
