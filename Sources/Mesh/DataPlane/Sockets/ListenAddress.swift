import ProconsulDialing
import NIOCore
import ProconsulProxySpec
import ProconsulSystem
import SystemPackage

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
  func bind(mode: UInt32? = nil, kind: Socket.Kind = .stream, takesOver: Bool = false) throws -> Socket {
    try open(kind) { (socket, address) throws(SystemError) in
      guard case .unix(let path) = self else {
        socket.allowAddressReuse()
        return try socket.bind(to: address)
      }
      let isSocket = (try? FileSystem.status(of: path, followsLinks: false))?.kind == .socket
      if isSocket, takesOver || isAbandoned { try? FileSystem.removeFile(path) }
      try socket.bind(to: address)
      if let mode { try FileSystem.setPermissions(of: path, to: mode) }
    }
  }

  /// Whether nothing listens here any more. A listener whose backlog is full causes `EAGAIN`, and counts as alive.
  private var isAbandoned: Bool {
    var isRefused = false
    let probe = try? open(.stream) { socket, address in
      socket.makeNonBlocking()
      do throws(SystemError) { try socket.connect(to: address) } catch { isRefused = error.code == .connectionRefused }
    }
    probe?.close()
    return isRefused
  }

  /// - Parameter prepare: binds or connects the new socket.
  func open(_ kind: Socket.Kind, _ prepare: (Socket, SocketAddress) throws(SystemError) -> Void) throws -> Socket {
    let address = try resolved()
    do {
      return try Socket.open(kind, family: address.protocol) { (socket) throws(SystemError) in
        try prepare(socket, address)
      }
    } catch {
      throw ProxyError("\(self): \(error.reason)")
    }
  }

  private func resolved() throws -> SocketAddress {
    switch self {
    case .unix(let path): return try SocketAddress(unixDomainSocketPath: path)
    case .tcp(let host, let port):
      guard (1...65535).contains(port) else { throw ProxyError("\(self): invalid port") }
      let aliases = ["": "0.0.0.0", "localhost": "127.0.0.1"]
      return try HostResolver.waitForAddresses(of: aliases[host] ?? host, port: port)[0]
    }
  }
}

extension ProxyListener {
  var listenAddress: ListenAddress { socketPath.isEmpty ? .tcp(address, port) : .unix(socketPath) }
}
