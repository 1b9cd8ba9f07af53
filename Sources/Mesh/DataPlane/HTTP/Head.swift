import Basics
import Model

/// The head of a request or a response, independent of the HTTP version.
final class Head {
  /// The default limit for all header fields together, in bytes.
  static let sizeMax = 60 << 10
  static let responseSizeMax = 96 << 10
  /// A service might take an unknown method, such as `delete`, for one that an intention denies.
  private static let rareMethods = Set(
    """
    ACL BIND CHECKOUT COPY DELETE HEAD LINK LOCK M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MOVE NOTIFY OPTIONS PATCH \
    PROPFIND PROPPATCH PURGE PUT QUERY REBIND REPORT SEARCH SOURCE SUBSCRIBE TRACE UNBIND UNLINK UNLOCK UNSUBSCRIBE
    """.elements(separatedBy: " "))

  var method = ""
  var authority = ""
  var path = ""
  var query: String?
  /// 0 in a request.
  var status = 0
  /// Without the fields that belong to the codec (`Headers.isCodecField`).
  var headers: Headers = [:]
  var contentLength: Int?
  var acceptsTrailers = false
  /// Whether it asks for, or confirms, an upgrade to WebSocket. Other upgrades could smuggle requests past the intentions.
  var isUpgrade = false
  /// Fields that only the proxy may set in this request.
  var reservedNames: [String] = []

  init(status: Int = 0) {
    self.status = status
    headers.fields.reserveCapacity(12)
  }

  convenience init(_ method: String, _ target: String, authority: String, _ headers: Headers = [:]) {
    self.init()
    self.method = method
    self.target = target
    self.authority = authority
    self.headers = headers
  }

  /// Of a request.
  func copy() -> Head {
    let copy = Head(method, target, authority: authority, headers)
    copy.contentLength = contentLength
    copy.acceptsTrailers = acceptsTrailers
    copy.isUpgrade = isUpgrade
    return copy
  }

  /// The path with the query.
  var target: String {
    get { query.map { path + "?" + $0 } ?? path }
    set {
      let parts = newValue.cut(at: "?")
      path = parts.before
      query = parts.after
    }
  }

  /// The authority without its port.
  var host: String {
    guard let colon = authority.utf8.lastIndex(of: UInt8(ascii: ":")), !authority.ends(with: "]") else {
      return authority
    }
    return String(decoding: authority.utf8[..<colon], as: UTF8.self)
  }

  static func isKnown(method: String) -> Bool { method == "GET" || method == "POST" || rareMethods.contains(method) }

  /// Whether it can be forwarded as a request without changing its meaning.
  var isWellFormedRequest: Bool {
    func fitsTarget(_ part: String) -> Bool { part.allBytes { $0 > 32 && $0 != 127 && $0 != UInt8(ascii: "#") } }
    return Self.isKnown(method: method) && authority.isAuthority && path.utf8.first == UInt8(ascii: "/")
      && fitsTarget(path)
      && query.map(fitsTarget) != false
  }

  /// Removes trailers that a service could mistake for header fields that the filters have checked (RFC 9110 section
  /// 6.5.1).
  func removeImitations(from trailers: inout Headers) {
    trailers.fields.removeAll { name, _ in
      name.begins(with: "x-forwarded-") || ["forwarded", "authorization", "cookie"].contains(name)
        || reservedNames.contains(name)
        || headers[name] != nil
    }
  }

  /// gRPC-Web does not count: it has its status in the body.
  var isGRPC: Bool {
    guard let type = headers["content-type"] else { return false }
    return type.isExactly("application/grpc") || type.begins(with: "application/grpc+")
  }

  /// - Returns: false for a second `Content-Length`, and for a value that is not a plain decimal number.
  func parseContentLength(_ value: String) -> Bool {
    guard contentLength == nil, value.allBytes({ $0.isASCIIDigit }) else { return false }
    contentLength = Int(value)
    return contentLength != nil
  }

  /// A header as routes, intentions and access logs name it, including pseudo-headers.
  func value(_ name: String) -> String? {
    switch name {
    case ":method": method
    case ":path": target
    case ":authority", "host": authority
    case "content-length": contentLength.map(String.init)
    case "upgrade": isUpgrade ? "websocket" : nil
    default: headers[name]
    }
  }

  func queryParameter(_ name: String) -> String? {
    let parameters = query?.elements(separatedBy: "&").lazy.map { $0.cut(at: "=") }
    return parameters?.first { $0.before == name }.map { $0.after ?? "" }
  }

  func cookie(_ name: String) -> String? {
    let cookies = headers.fields.filter { $0.name == "cookie" }.flatMap { $0.value.elements(separatedBy: ";") }
    return cookies.map { $0.cut(at: "=") }.first { $0.before == name }?.after
  }
}
