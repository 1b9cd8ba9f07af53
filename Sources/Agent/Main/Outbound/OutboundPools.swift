import Basics
import ConsulClient
import Model
import NIOCore
import ProconsulDialing
import ProconsulOutbound
import Synchronization
import TransportSecurity

/// The connections of `OutboundClient`, with one pool for each server and route. TLS files are read again after a
/// failure and every few minutes, so renewed certificates need no reload.
final class OutboundPools: Sendable {
  struct Key: Hashable {
    let route: OutboundRoute
    let proxy: HTTPProxy?
    let host: String
    let port: Int
    let isSecure: Bool

    init(_ route: OutboundRoute, to address: WebAddress, proxy: HTTPProxy?) {
      self.route = address.isSecure ? route : OutboundRoute()
      self.proxy = proxy
      host = address.host
      port = address.port
      isSecure = address.isSecure
    }
  }

  final class Pool: Sendable {
    let connections: ConnectionPool
    /// A burst of logins must not open a connection each.
    let slots = RequestSlots(32)

    fileprivate init(_ key: Key, _ tls: TLSContext?) {
      connections = ConnectionPool { OutboundPools.open(key, tls, on: $0) }
    }
  }

  /// For each of the connection, the proxy's response and the TLS handshake.
  private static let stepTimeout = TimeAmount.seconds(10)

  private struct Entry {
    /// Requests that arrive together wait for the same task, and so read the files once.
    let pool: Task<Pool, any Error>
    let expiry: ContinuousClock.Instant
  }

  private let entries = Mutex<[Key: Entry]>([:])

  func pool(for key: Key) async throws -> Pool {
    let task = entries.withLock { entries in
      if let known = entries[key], known.expiry > .now { return known.pool }
      let new = Task { Pool(key, key.isSecure ? try await key.route.tlsContext(offering: "http/1.1") : nil) }
      entries = entries.filter { $0.value.expiry > .now }
      entries[key] = Entry(pool: new, expiry: .now + .seconds(300))
      return new
    }
    do { return try await task.value } catch {
      entries.withLock { if $0[key]?.pool == task { $0[key] = nil } }
      throw error
    }
  }

  func failed(_ key: Key) {
    if key.isSecure { entries.withLock { $0[key] = nil } }
  }

  private static func open(_ key: Key, _ tls: TLSContext?, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    let connector = Connector(on: loop, timeout: stepTimeout)
    let connected: EventLoopFuture<any Channel>
    if key.host.uppercased().hasPrefix("%2F") {
      // In `http+unix://`, the host is the escaped path of a socket.
      connected = connector.connect(
        path: String(decoding: PercentEncoding.lenientBytes(of: key.host.utf8), as: UTF8.self))
    } else if let proxy = key.proxy {
      connected = connector.connect(host: proxy.host, port: proxy.port).flatMap {
        ProxyTunnel.open(on: $0, to: HostAndPort.join(key.host, key.port), proxy, timeout: stepTimeout)
      }
    } else {
      connected = connector.connect(host: key.host, port: key.port)
    }
    guard let tls else { return connected }
    let server = ServerName(key.route.serverName ?? key.host)
    return connected.flatMap { channel in ClientTLS.secure(channel, tls, server, timeout: stepTimeout).map { channel } }
  }
}
