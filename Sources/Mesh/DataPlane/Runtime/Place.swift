import Basics
import Glibc
import NIOCore
import ProconsulProxySpec

/// Where a proxy listens.
package enum Place: Hashable, Sendable, CustomStringConvertible {
  case tcp(String, Int)
  case unix(String)

  package var description: String {
    switch self {
    case .tcp(let host, let port): ProxyEndpoint(host, port).name
    case .unix(let path): path
    }
  }

  /// A socket that is bound here. It may block.
  ///
  /// - Parameters:
  ///   - mode: the permissions of a Unix socket.
  ///   - takesOver: whether a Unix socket is replaced although a process listens on it.
  func bind(mode: mode_t? = nil, type: __socket_type = SOCK_STREAM, takesOver: Bool = false) throws -> CInt {
    var on = CInt(1)
    var status = stat()
    return try socket(type) { descriptor, address, size in
      guard case .unix(let path) = self else {
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<CInt>.size))
        return Glibc.bind(descriptor, address, size)
      }
      if lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFSOCK, takesOver || isAbandoned { unlink(path) }
      return Glibc.bind(descriptor, address, size) == 0 ? mode.map { chmod(path, $0) } ?? 0 : -1
    }
  }

  /// Whether nothing listens here any more. A listener whose backlog is full answers `EAGAIN`, and counts as alive.
  private var isAbandoned: Bool {
    var isRefused = false
    let probe = try? socket(SOCK_STREAM) { descriptor, address, size in
      _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
      isRefused = connect(descriptor, address, size) != 0 && errno == ECONNREFUSED
      return 0
    }
    if let probe { close(probe) }
    return isRefused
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
