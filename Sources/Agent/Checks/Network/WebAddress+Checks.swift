import Basics
import Model

// How an HTTP check reads its URL. The texts of the failures are those that Consul's checks show.
extension WebAddress {
  init(ofCheck text: String) throws(NetworkFailure) {
    guard text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
      throw NetworkFailure("parse \(text.goQuoted): net/url: invalid control character in URL")
    }
    guard let url = WebAddress(splitting: text) else {
      throw NetworkFailure("unsupported protocol scheme \"\"; begin the URL with http:// or https://")
    }
    guard ["http", "https"].contains(url.scheme) else {
      throw NetworkFailure("unsupported protocol scheme \"\(url.scheme)\"")
    }
    guard !url.authority.isEmpty else { throw NetworkFailure("http: no Host in request URL") }
    guard !url.authority.utf8.contains(where: " \"\\".utf8.contains) else {
      throw NetworkFailure("parse \"\(text)\": invalid character in host name")
    }
    guard !url.host.hasPrefix("[") else { throw NetworkFailure("address \(url.authority): missing ']' in address") }
    guard url.port != 0 else { throw NetworkFailure("address \(url.authority): invalid port") }
    self = url
  }

  var hostPort: HostPort {
    get throws(NetworkFailure) { try HostPort(HostAndPort.join(host, port)) }
  }

  /// The authority without a zone or an empty port.
  var hostField: String {
    let written = authority.hasSuffix(":") ? String(authority.dropLast()) : authority
    guard let mark = written.firstIndex(of: "%"), let bracket = written[mark...].firstIndex(of: "]") else {
      return written
    }
    return String(written[..<mark] + written[bracket...])
  }

  /// The path, percent-encoded as Consul does it, and the query, as browsers do. Consul sends a query as it is, even with a
  /// space that breaks the request line.
  var requestTarget: String {
    var isQuery = false
    return PercentEncoding.encode((target.utf8.first == UInt8(ascii: "/") ? target : "/" + target).utf8) { byte in
      switch Unicode.Scalar(byte) {
      case "?":
        isQuery = true
        return true
      case "\"", "<", ">": return false
      case "\\", "^", "`", "{", "|", "}": return isQuery
      default: return byte > 0x20 && byte < 0x7f
      }
    }
  }
}
