import Basics
import NIOCore
import ProconsulSystem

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
    let resolved: [SocketAddress]
    do {
      resolved = try SystemResolver.addresses(of: host, onlyConfiguredFamilies: true)
    } catch {
      throw .unresolvable(host: host, reason: error.isUnknownName ? "no such host" : error.description)
    }
    var found: [NodeAddress] = []
    for ip in resolved.compactMap({ IPAddress(bytes: $0.addressBytes) }) where !found.contains(where: { $0.ip == ip }) {
      found.append(NodeAddress(ip, port))
    }
    guard !found.isEmpty else { throw .unresolvable(host: host, reason: "no such host") }
    return found
  }
}
