import SwiftASN1

// Certificates: X.509 certificates as a CA issues them (RFC 5280).
//
// It owns private keys and their PEM encodings, certificate authorities and what they sign, and signing requests. It knows
// nothing of files, connections, or what certificates are used for: callers specify names and usages.
//
//     PrivateKey ─▶ CertificateAuthority ─ sign(CertificateTemplate) ─▶ SignedCertificate
//                                              ▲
//                           SigningRequest ────┘ names and public key of the requester

/// Why a key or certificate could not be read or made.
package enum CertificatesError: Error, Equatable, CustomStringConvertible {
  /// Malformed input, with the reason.
  case malformed(what: String, reason: String)
  /// The private key does not belong to the authority's certificate.
  case keyMismatch
  /// Not an IP address.
  case notAnAddress(String)
  /// A time outside the range of certificates.
  case timeOutOfRange
  /// A request not signed by the key it contains.
  case badSignature
  case signing(reason: String)

  package var description: String {
    switch self {
    case .malformed(let what, let reason): "cannot read the \(what): \(reason)"
    case .keyMismatch: "x509: provided PrivateKey doesn't match parent's PublicKey"
    case .notAnAddress(let text): "\"\(text)\" is not an IP address"
    case .timeOutOfRange: "certificates end before the year 10000"
    case .badSignature: "the request is not signed by its own key"
    case .signing(let reason): "cannot sign: \(reason)"
    }
  }
}

extension CertificatesError {
  /// The libraries describe an error as `Type.code: reason file:line`, of which only the reason is for users.
  static func reason(of error: any Error) -> String {
    if error is ASN1Error { return "its encoding is invalid" }
    let words = "\(error)".split(separator: " ")
    let reason = words.drop { $0.hasSuffix(":") }.filter { !$0.contains(".swift:") }
    return (reason.isEmpty ? words : reason).joined(separator: " ")
  }
}
