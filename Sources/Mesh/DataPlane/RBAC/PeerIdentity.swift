import Model
import ProconsulProxySpec

/// The service or mesh gateway at the other end of a connection, according to its verified certificate.
struct PeerIdentity: Equatable {
  /// The SPIFFE ID.
  let uri: String
  let trustDomain: String
  /// Nil for a mesh gateway.
  let service: ServiceName?
  let partition: String

  /// Nil unless the certificate has exactly one URI (X.509-SVID, section 2), and that URI names a service or a mesh gateway.
  init?(uris: [String]) {
    guard uris.count == 1, let identity = SPIFFEIdentity(uri: uris[0]) else { return nil }
    service = identity.service
    partition = identity.partition
    if service == nil {
      guard case .meshGateway = identity.kind else { return nil }
    }
    uri = uris[0]
    trustDomain = identity.trustDomain.asciiLowercased
  }

  /// The caller in the first element of `x-forwarded-client-cert`, which a mesh gateway has written.
  init?(forwardedIn header: String) { self.init(uris: ForwardedClientCert.uris(in: header)) }
}
