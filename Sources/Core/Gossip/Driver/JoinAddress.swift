import Model
import ProconsulDialing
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

  /// Resolves all addresses of the host.
  ///
  /// - Throws: `unresolvable`.
  func resolve() async throws(GossipError) -> [NodeAddress] {
    if let ip = IPAddress(host) { return [NodeAddress(ip, port)] }
    let resolved: [SocketAddress]
    do {
      resolved = try await HostResolver.addresses(of: host)
    } catch {
      throw .unresolvable(host: host + (error.server.map { " on " + $0 } ?? ""), reason: error.reason.description)
    }
    let own = InterfaceAddress.all.compactMap { IPAddress(bytes: $0.address) }
    return Self.usable(resolved.compactMap { IPAddress(bytes: $0.addressBytes) }, from: own).map {
      NodeAddress($0, port)
    }
  }

  /// Each address once, without those of a family that this machine has only for loopback, unless none would be left.
  static func usable(_ addresses: [IPAddress], from own: [IPAddress]) -> [IPAddress] {
    let distinct = addresses.withoutDuplicates
    let usable = distinct.filter { address in own.contains { !$0.isLoopback && $0.isIPv4 == address.isIPv4 } }
    return usable.isEmpty ? distinct : usable
  }
}
