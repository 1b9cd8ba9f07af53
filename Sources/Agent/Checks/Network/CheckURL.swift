import Basics
import Model

/// The URL of an HTTP check.
struct CheckURL: Sendable, Equatable {
  var isTLS: Bool
  /// `user:password`, decoded; nil when the URL has none.
  var credentials: [UInt8]?
  var hostPort: HostPort
  /// Host and port for the `Host` field: as written, but without a zone or an empty port.
  var authority: String
  /// Path and query as sent.
  var target: String

  init(_ text: String) throws(NetworkFailure) {
    guard text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
      throw NetworkFailure("parse \(text.goQuoted): net/url: invalid control character in URL")
    }
    guard let colon = text.firstIndex(of: ":"), text[colon...].hasPrefix("://") else {
      throw NetworkFailure("unsupported protocol scheme \"\"; begin the URL with http:// or https://")
    }
    let scheme = text[..<colon].lowercased()
    guard scheme == "http" || scheme == "https" else {
      throw NetworkFailure("unsupported protocol scheme \"\(scheme)\"")
    }
    isTLS = scheme == "https"
    let rest = text[colon...].dropFirst(3).prefix { $0 != "#" }
    var host = rest.prefix { $0 != "/" && $0 != "?" }
    target = Self.escaped(rest[host.endIndex...])
    if !target.hasPrefix("/") { target = "/" + target }
    credentials = nil
    if let at = host.lastIndex(of: "@") {
      credentials =
        PercentEncoding.lenientBytes(of: host[..<at].utf8) + (host[..<at].contains(":") ? [] : ":".utf8.map { $0 })
      host = host[host.index(after: at)...]
    }
    guard !host.isEmpty else { throw NetworkFailure("http: no Host in request URL") }
    guard host.utf8.allSatisfy({ $0 > 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) else {
      throw NetworkFailure("parse \"\(text)\": invalid character in host name")
    }
    if host.hasSuffix(":") { host = host.dropLast() }
    authority = String(host)
    let defaultPort = isTLS ? 443 : 80
    if host.utf8.first == UInt8(ascii: "[") {
      // RFC 6874 writes the `%` before a zone as `%25`.
      let address = host.replacing("%25", with: "%", maxReplacements: 1)
      hostPort = try HostPort(host.hasSuffix("]") ? "\(address):\(defaultPort)" : String(address))
      if let mark = host.firstIndex(of: "%"), let bracket = host[mark...].firstIndex(of: "]") {
        authority = String(host[..<mark] + host[bracket...])
      }
    } else if let colon = host.utf8.lastIndex(of: UInt8(ascii: ":")) {
      // An IPv6 address needs no brackets if a port follows.
      let needsBrackets = host.utf8[..<colon].contains(UInt8(ascii: ":"))
      hostPort = try HostPort(needsBrackets ? "[\(host[..<colon])]\(host[colon...])" : authority)
    } else {
      hostPort = try HostPort("\(host):\(defaultPort)")
    }
  }

  /// The URL without its credentials.
  var withoutCredentials: String { "\(isTLS ? "https" : "http")://\(authority)\(target)" }

  /// Whether the `Location` field of a response has a scheme or a server, even if they are the same as before.
  static func isAbsolute(_ location: String) -> Bool {
    if location.hasPrefix("//") { return true }
    guard let colon = location.firstIndex(of: ":") else { return false }
    return colon > location.startIndex && location[..<colon].allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
  }

  /// Resolves the `Location` field of a response to this URL (RFC 3986, section 5.2).
  func following(_ location: String) throws(NetworkFailure) -> CheckURL {
    let scheme = isTLS ? "https" : "http"
    if Self.isAbsolute(location) {
      var next = try CheckURL(location.hasPrefix("//") ? "\(scheme):\(location)" : location)
      next.target = Self.withoutDots(next.target)
      return next
    }
    let path = target.prefix { $0 != "?" }
    let base = "\(scheme)://\(authority)"
    var next: CheckURL
    if location.hasPrefix("/") {
      next = try CheckURL(base + location)
    } else if location.isEmpty || location.hasPrefix("?") || location.hasPrefix("#") {
      next = try CheckURL(base + path + location)
    } else {
      let folder = path.lastIndex(of: "/").map { path[...$0] } ?? "/"
      next = try CheckURL(base + folder + location)
    }
    next.credentials = credentials
    next.hostPort = hostPort
    next.target = Self.withoutDots(next.target)
    return next
  }

  /// Resolves `.` and `..` in a path.
  private static func withoutDots(_ target: String) -> String {
    let path = target.prefix { $0 != "?" }
    guard path.contains("/.") else { return target }
    var parts: [Substring] = []
    let segments = path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
    for (offset, part) in segments.enumerated() {
      let isLast = offset == segments.count - 1
      if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(part) }
      if isLast && (part == "." || part == "..") { parts.append("") }
    }
    return "/" + parts.joined(separator: "/") + target[path.endIndex...]
  }

  /// Percent-encodes a path as Consul does, and a query as browsers do. Consul sends a query as it is, even with a space that
  /// breaks the request line.
  private static func escaped(_ text: Substring) -> String {
    var isQuery = false
    return PercentEncoding.encode(text.utf8) { byte in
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

  static func unescaped(_ text: Substring) -> String {
    String(decoding: PercentEncoding.lenientBytes(of: text.utf8), as: UTF8.self)
  }
}
