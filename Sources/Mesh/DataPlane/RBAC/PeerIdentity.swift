import Model

/// The service at the other end of a connection, according to its verified certificate.
struct PeerIdentity: Equatable {
  /// The SPIFFE ID.
  let uri: String
  let trustDomain: String
  let service: String

  /// Nil unless the certificate has exactly one URI (X.509-SVID, section 2), and that URI names a service.
  init?(uris: [String]) {
    guard uris.count == 1, let identity = SPIFFEIdentity(uri: uris[0]),
      case .service(namespace: "default", _, let name) = identity.kind
    else { return nil }
    uri = uris[0]
    trustDomain = identity.trustDomain.asciiLowercased
    service = name
  }
}
