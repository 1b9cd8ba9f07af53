import Model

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
  ///
  /// The caller's CA chooses the subject and the names beside the URI, so quoted text is skipped and a second URI is refused.
  init?(forwardedIn header: String) {
    var pairs: [[UInt8]] = [[]]
    var isQuoted = false
    var isEscaped = false
    reading: for byte in header.utf8 {
      switch byte {
      case _ where isEscaped:
        isEscaped = false
        pairs[pairs.count - 1].append(byte)
      case UInt8(ascii: "\\") where isQuoted: isEscaped = true
      case UInt8(ascii: "\""): isQuoted.toggle()
      case UInt8(ascii: ",") where !isQuoted: break reading
      case UInt8(ascii: ";") where !isQuoted: pairs.append([])
      default: pairs[pairs.count - 1].append(byte)
      }
    }
    let key = "URI=".utf8
    self.init(
      uris: pairs.filter { $0.starts(with: key) }.map { String(decoding: $0.dropFirst(key.count), as: UTF8.self) })
  }
}
