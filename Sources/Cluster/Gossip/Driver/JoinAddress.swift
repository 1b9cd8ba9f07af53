import Basics
import Glibc

/// An address as users write it: `host`, `host:port` or `[ip6]:port`, optionally with the node name (`name/host`).
struct JoinAddress: Sendable, Equatable {
  /// "" if none is given.
  var node: String
  var host: String
  var port: UInt16

  init(_ text: String, defaultPort: UInt16) {
    let rest = text.lastIndex(of: "/").map { text[text.index(after: $0)...] } ?? Substring(text)
    node = String(text[..<rest.startIndex].dropLast())
    let parts = HostAndPort(rest)
    let number = parts?.port.flatMap { UInt16($0) }
    // What does not end in a port is looked up as it is, and the error then shows all of it.
    let isUsable = parts?.port == nil || number != nil || rest.first == "["
    host = (isUsable ? parts?.host : nil) ?? String(rest)
    port = number ?? defaultPort
  }

  /// For settings of cloud auto-join, the one that may be shown: `provider=aws`. Nil for an address.
  static func cloudProvider(in text: String) -> String? {
    guard text.contains("=") else { return nil }
    let provider = text.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("provider=") } ?? ""
    return "provider=" + provider.dropFirst("provider=".count).drop { $0 == "\"" }.prefix { $0.isLetter || $0.isNumber }
  }

  /// Resolves all addresses of the host. Blocks during the DNS lookup.
  ///
  /// - Throws: `unresolvable`.
  func resolve() throws(GossipError) -> [NodeAddress] {
    if let ip = IPAddress(host) { return [NodeAddress(ip, port)] }
    guard !host.isEmpty else { throw .unresolvable(host: host, reason: "no such host") }
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    hints.ai_flags = AI_ADDRCONFIG
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, nil, &hints, &list)
    guard code == 0 else {
      let isUnknown = code == EAI_NONAME || code == -5
      throw .unresolvable(host: host, reason: isUnknown ? "no such host" : String(cString: gai_strerror(code)))
    }
    defer { freeaddrinfo(list) }
    var found: [NodeAddress] = []
    var next = list
    while let entry = next {
      if let ip = Self.ip(entry.pointee), !found.contains(where: { $0.ip == ip }) {
        found.append(NodeAddress(ip, port))
      }
      next = entry.pointee.ai_next
    }
    guard !found.isEmpty else { throw .unresolvable(host: host, reason: "no such host") }
    return found
  }

  private static func ip(_ entry: addrinfo) -> IPAddress? {
    guard let address = entry.ai_addr else { return nil }
    switch entry.ai_family {
    case AF_INET:
      return address.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { four in
        withUnsafeBytes(of: four.pointee.sin_addr) { IPAddress(bytes: Array($0)) }
      }
    case AF_INET6:
      return address.withMemoryRebound(to: sockaddr_in6.self, capacity: 1) { six in
        withUnsafeBytes(of: six.pointee.sin6_addr) { IPAddress(bytes: Array($0)) }
      }
    default: return nil
    }
  }
}
