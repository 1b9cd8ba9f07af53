import ProconsulDialing
import Basics
import NIOCore
import ProconsulSystem
import SystemPackage

/// A socket to a metrics server. Used by one thread, which may block.
final class MetricsConnection {
  /// A datagram that fits into an Ethernet frame.
  private static let datagramMax = 1400
  /// Seconds.
  private static let timeout = 5
  /// Nanoseconds. UDP does not tell that a server has moved, so its name is resolved again at this age of a socket.
  private static let udpLifetime: UInt64 = 30_000_000_000

  private let address: MetricsAddress
  private var socket: Socket?
  private var openedAt: UInt64 = 0
  /// Why the last `send` failed.
  private(set) var problem = ""

  init(_ address: MetricsAddress) { self.address = address }

  deinit { close() }

  /// The size in bytes up to which lines are packed together.
  var packetLimit: Int { address.transport == .datagram ? Self.datagramMax : 64 * 1024 }

  private var isUDP: Bool {
    guard case .host = address.endpoint else { return false }
    return address.transport == .datagram
  }

  /// - Returns: Whether everything was sent; if not, the next call opens a new connection.
  func send(_ packets: [[UInt8]]) -> Bool {
    let now = MonotonicClock.now()
    if socket == nil || isUDP && now - openedAt > Self.udpLifetime {
      openedAt = now
      // If the name does not resolve at the moment, the last known address stays in use.
      if let new = connect() {
        close()
        socket = new
      }
    }
    guard let socket else { return false }
    for packet in packets where !write(packet, to: socket) {
      close()
      return false
    }
    return true
  }

  private func write(_ bytes: [UInt8], to socket: Socket) -> Bool {
    do {
      try socket.send(bytes)
      return true
    } catch {
      problem = error.message
      // A refused UDP packet only means that nobody is listening yet. A refusal on a Unix socket means that the socket
      // was replaced, and needs a new connection.
      return isUDP && error.code == .connectionRefused
    }
  }

  private func connect() -> Socket? {
    do {
      for server in try candidates() {
        if let socket = connect(to: server) { return socket }
      }
    } catch {
      problem = "\(error)"
    }
    return nil
  }

  private func candidates() throws -> [SocketAddress] {
    switch address.endpoint {
    case .unix(let path): return [try SocketAddress(unixDomainSocketPath: path)]
    case .host(let host, let port):
      // Connecting over UDP always succeeds, and servers on `localhost` often listen on IPv4 only.
      return try HostResolver.waitForAddresses(of: host, port: Int(port)).preferringIPv4
    }
  }

  private func connect(to server: SocketAddress) -> Socket? {
    do {
      return try Socket.open(address.transport == .datagram ? .datagram : .stream, family: server.protocol) {
        (socket) throws(SystemError) in
        socket.setTimeout(seconds: Self.timeout)
        try socket.connect(to: server)
      }
    } catch {
      problem = error.message
      return nil
    }
  }

  private func close() { socket.take()?.close() }
}
