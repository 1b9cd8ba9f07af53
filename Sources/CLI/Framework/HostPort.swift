/// An address with its port, as flags and options write it: `10.0.0.1:80`, `[2001:db8::1]:80`, `localhost:80`.
struct HostPort: Equatable, Sendable {
  /// Without brackets; empty if only a port is given.
  var host: String
  var port: Int

  init(_ host: String, _ port: Int) {
    self.host = host
    self.port = port
  }

  /// - Parameter defaultPort: used if the string has no port; nil to require one.
  init?(_ text: String, defaultPort: Int? = nil) {
    var host = Substring(text)
    var port = defaultPort
    if text.hasPrefix("["), let bracket = text.firstIndex(of: "]") {
      host = text[text.index(after: text.startIndex)..<bracket]
      let rest = text[text.index(after: bracket)...]
      if !rest.isEmpty { port = rest.hasPrefix(":") ? Int(rest.dropFirst()) : nil }
    } else if let colon = text.firstIndex(of: ":"), colon == text.lastIndex(of: ":") {
      host = text[..<colon]
      port = Int(text[text.index(after: colon)...])
    }
    guard let port, port >= 0 else { return nil }
    self.init(String(host), port)
  }
}

extension HostPort: CustomStringConvertible {
  var description: String { (host.contains(":") ? "[\(host)]" : host) + ":\(port)" }
}
