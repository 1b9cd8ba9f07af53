/// The header in which a mesh gateway passes on the certificate of a caller.
package enum ForwardedClientCert {
  package static let header = "x-forwarded-client-cert"

  /// The URIs in the header's first element. Quoted text is skipped, because the caller's CA controls the subject and
  /// the other names in the element.
  package static func uris(in header: String) -> [String] {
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
    return pairs.filter { $0.starts(with: key) }.map { String(decoding: $0.dropFirst(key.count), as: UTF8.self) }
  }
}
