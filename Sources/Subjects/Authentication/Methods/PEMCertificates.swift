import Model
import ProconsulTelemetry
import SwiftASN1
import X509

/// Parses the certificates in a PEM text.
enum PEMCertificates {
  /// Maximum size of a text in bytes.
  static let sizeMax = 1 << 20
  private static let begin = "-----BEGIN CERTIFICATE-----"
  private static let end = "-----END CERTIFICATE-----"

  static func parse(_ text: String) throws -> [Certificate] {
    guard text.utf8.count <= sizeMax else { return [] }
    var certificates: [Certificate] = []
    for piece in text.split(separator: begin, omittingEmptySubsequences: true) {
      guard let range = piece.firstRange(of: end) else { continue }
      certificates.append(try Certificate(pemEncoded: begin + piece[..<range.upperBound] + "\n"))
    }
    return certificates
  }
}
