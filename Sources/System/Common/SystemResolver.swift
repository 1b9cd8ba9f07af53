package import NIOCore

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The C library's resolver. Only `HostResolver` and its backends use it.
package enum SystemResolver {
  package struct Failure: Error, CustomStringConvertible {
    fileprivate let code: Int32

    /// Whether the name has no address, as opposed to a lookup that failed. glibc's `EAI_NODATA` is -5.
    package var isUnknownName: Bool { code == EAI_NONAME || code == -5 }
    package var description: String { String(cString: gai_strerror(code)) }
  }

  /// Blocks until the name servers have answered.
  ///
  /// - Returns: the addresses in the system's order of preference, with port 0.
  package static func addresses(of host: String) throws(Failure) -> [SocketAddress] {
    try addresses(of: host, flags: 0)
  }

  /// Parses an address in any notation of inet(3), such as `127.1`. Does not block.
  package static func address(writtenAs text: String) -> SocketAddress? {
    try? addresses(of: text, flags: AI_NUMERICHOST).first
  }

  private static func addresses(of host: String, flags: Int32) throws(Failure) -> [SocketAddress] {
    var hints = addrinfo()
    // Otherwise each address would be listed once for each kind of socket.
    #if canImport(Darwin)
      hints.ai_socktype = SOCK_STREAM
    #else
      hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    #endif
    hints.ai_flags = flags
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, nil, &hints, &list)
    guard code == 0, let first = list?.pointee else { throw Failure(code: code) }
    defer { freeaddrinfo(list) }
    return sequence(first: first) { $0.ai_next?.pointee }.compactMap { SocketAddress(internet: $0.ai_addr) }
  }
}

extension SocketAddress {
  /// Returns nil for a family other than IPv4 and IPv6.
  init?(internet address: UnsafeRawPointer?) {
    guard let address else { return nil }
    switch Int32(address.load(as: sockaddr.self).sa_family) {
    case AF_INET: self.init(address.loadUnaligned(as: sockaddr_in.self))
    case AF_INET6: self.init(address.loadUnaligned(as: sockaddr_in6.self))
    default: return nil
    }
  }

  /// The 4 or 16 bytes of an IP address, in network order; none for a Unix socket.
  package var addressBytes: [UInt8] { withAddressBytes { Array($0) } }

  /// Like `addressBytes`, without a copy.
  package func withAddressBytes<Value>(_ body: (UnsafeRawBufferPointer) -> Value) -> Value {
    switch self {
    case .v4(let ip): withUnsafeBytes(of: ip.address.sin_addr, body)
    case .v6(let ip): withUnsafeBytes(of: ip.address.sin6_addr, body)
    case .unixDomainSocket: body(UnsafeRawBufferPointer(start: nil, count: 0))
    }
  }
}
