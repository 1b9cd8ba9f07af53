import Basics
import Glibc
import NIOCore
import ProxyConfiguration

/// Where a proxy listens.
public enum Place: Hashable, Sendable, CustomStringConvertible {
  case tcp(String, Int)
  case unix(String)

  public var description: String {
    switch self {
    case .tcp(let host, let port): ProxyEndpoint(host, port).name
    case .unix(let path): path
    }
  }

  /// A socket that is bound here. It may block.
  ///
  /// - Parameter mode: the permissions of a Unix socket.
  func bind(mode: mode_t? = nil, type: __socket_type = SOCK_STREAM) throws -> CInt {
    var (on, status) = (CInt(1), stat())
    return try socket(type) { descriptor, address, size in
      guard case .unix(let path) = self else {
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<CInt>.size))
        return Glibc.bind(descriptor, address, size)
      }
      if lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFSOCK { unlink(path) }
      return Glibc.bind(descriptor, address, size) == 0 ? mode.map { chmod(path, $0) } ?? 0 : -1
    }
  }

  /// - Parameter use: binds or connects it.
  func socket(_ type: __socket_type, _ use: (CInt, UnsafePointer<sockaddr>, socklen_t) -> CInt) throws -> CInt {
    let address: SocketAddress
    switch self {
    case .unix(let path): address = try SocketAddress(unixDomainSocketPath: path)
    case .tcp(let host, let port):
      guard (1...65535).contains(port) else { throw ProxyError("\(self): invalid port") }
      address = try .makeAddressResolvingHost(
        host.isEmpty ? "0.0.0.0" : host == "localhost" ? "127.0.0.1" : host, port: port)
    }
    let descriptor = Glibc.socket(address.protocol.rawValue, CInt(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { throw ProxyError.system(description) }
    if address.withSockAddr({ use(descriptor, $0, socklen_t($1)) }) == 0 { return descriptor }
    defer { close(descriptor) }
    throw ProxyError.system(description)
  }
}

extension ProxyListener {
  var place: Place { socketPath.isEmpty ? .tcp(address, port) : .unix(socketPath) }
}

extension Channel {
  /// Where a connection was going before netfilter redirected it (`SO_ORIGINAL_DST`); nil if it came here by itself. On the
  /// event loop, where the answer comes at once.
  var originalDestination: (address: IPAddress, port: Int)? {
    var found: SocketAddress?
    func ask<Address: Sendable>(_ level: CInt, _ convert: @escaping (Address) -> SocketAddress) {
      let answer: EventLoopFuture<Address>? = (self as? any SocketOptionProvider)?.unsafeGetSocketOption(
        level: NIOBSDSocket.OptionLevel(rawValue: level), name: NIOBSDSocket.Option(rawValue: 80))
      answer?.assumeIsolated().whenSuccess { found = convert($0) }
    }
    ask(SOL_IP) { (address: sockaddr_in) in SocketAddress(address) }
    if found == nil { ask(SOL_IPV6) { (address: sockaddr_in6) in SocketAddress(address) } }
    guard found != localAddress, let address = found?.ipAddress.flatMap({ IPAddress($0) }), let port = found?.port
    else { return nil }
    return (address, port)
  }
}
