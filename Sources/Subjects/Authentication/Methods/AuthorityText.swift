import SwiftASN1

/// CA certificates in PEM format.
enum AuthorityText {
  /// In bytes.
  private static let sizeMax = 1 << 20
  private static let begin = "-----BEGIN CERTIFICATE-----"
  private static let end = "-----END CERTIFICATE-----"

  static func isValid(_ pem: String) -> Bool {
    guard pem.utf8.count <= sizeMax else { return false }
    let blocks = pem.split(separator: begin).compactMap { piece in
      piece.firstRange(of: end).map { begin + piece[..<$0.upperBound] + "\n" }
    }
    return !blocks.isEmpty && blocks.allSatisfy(isCertificate)
  }

  /// Only the outline is checked (RFC 5280, section 4.1), since TLS accepts signatures that swift-certificates cannot
  /// represent, such as RSA-PSS.
  private static func isCertificate(_ block: String) -> Bool {
    guard case .constructed(let parts)? = try? DER.parse(PEMDocument(pemString: block).derBytes).content else {
      return false
    }
    return parts.map(\.identifier) == [.sequence, .sequence, .bitString]
  }
}
