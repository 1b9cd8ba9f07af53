import Glibc
import NIOCore
import ProconsulProxySpec

/// Where a proxy listens.
package enum ListenAddress: Hashable, Sendable, CustomStringConvertible {
  case tcp(String, Int)
  case unix(String)

  package var description: String {
    switch self {
    case .tcp(let host, let port): ProxyEndpoint(host, port).name
    case .unix(let path): path
    }
  }

  /// Creates a socket and binds it to this address. May block.
  ///
  /// - Parameters:
  ///   - mode: the permissions of a Unix socket.
  ///   - takesOver: whether a Unix socket is replaced even if a process is listening on it.
  func bind(mode: mode_t? = nil, type: __socket_type = SOCK_STREAM, takesOver: Bool = false) throws -> CInt {
    var on = CInt(1)
    var status = stat()
    return try socket(type) { descriptor, address, size in
      guard case .unix(let path) = self else {
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<CInt>.size))
        return Glibc.bind(descriptor, address, size)
      }
      let isSocket = lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFSOCK
      if isSocket, takesOver || isAbandoned { unlink(path) }
      guard Glibc.bind(descriptor, address, size) == 0 else { return -1 }
      guard let mode else { return 0 }
      return chmod(path, mode)
    }
  }

  /// Whether nothing listens here any more. A listener whose backlog is full causes `EAGAIN`, and counts as alive.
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

  /// - Parameter use: binds or connects the new socket, and returns 0 on success.
  func socket(_ type: __socket_type, _ use: (CInt, UnsafePointer<sockaddr>, socklen_t) -> CInt) throws -> CInt {
    let address: SocketAddress
    switch self {
    case .unix(let path): address = try SocketAddress(unixDomainSocketPath: path)
    case .tcp(let host, let port):
      guard (1...65535).contains(port) else { throw ProxyError("\(self): invalid port") }
      let aliases = ["": "0.0.0.0", "localhost": "127.0.0.1"]
      address = try .makeAddressResolvingHost(aliases[host] ?? host, port: port)
    }
    let descriptor = Glibc.socket(address.protocol.rawValue, CInt(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { throw ProxyError.system(description) }
    if address.withSockAddr({ use(descriptor, $0, socklen_t($1)) }) == 0 { return descriptor }
    defer { close(descriptor) }
    throw ProxyError.system(description)
  }
}

extension ProxyListener {
  var listenAddress: ListenAddress { socketPath.isEmpty ? .tcp(address, port) : .unix(socketPath) }
}
