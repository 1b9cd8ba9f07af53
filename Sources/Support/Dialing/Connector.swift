// ProconsulDialing: every outgoing connection, and the lookup of host names.
//
// It owns the keepalive, the deadlines and the resolver. TLS is a handler from `TransportSecurity`, which is a module of its own
// because the client library can be built without it.
//
//     host name ─▶ HostResolver ─▶ Connector ─▶ channel ─▶ ClientTLS

package import NIOCore
import NIOPosix
import ProconsulSystem

/// Opens one TCP connection, or one connection to a Unix socket.
package struct Connector {
  package typealias Preparation = @Sendable (any Channel) throws -> Void

  private let loop: any EventLoop
  private let timeout: TimeAmount
  private let bootstrap: ClientBootstrap

  /// - Parameters:
  ///   - timeout: for the lookup and the connection together.
  ///   - prepare: adds handlers before the connection is established. A name with several addresses may have a channel
  ///     for each, of which only one is kept.
  package init(on loop: any EventLoop, timeout: TimeAmount, prepare: Preparation? = nil) {
    self.loop = loop
    self.timeout = timeout
    bootstrap = ClientBootstrap(group: loop).connectTimeout(timeout)
    guard let prepare else { return }
    _ = bootstrap.channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try prepare(channel) } }
  }

  package func option<Option: ChannelOption>(_ option: Option, _ value: Option.Value) -> Connector {
    _ = bootstrap.channelOption(option, value: value)
    return self
  }

  /// Sets the source address; nil lets the system choose.
  package func from(_ source: SocketAddress?) -> Connector {
    if let source { _ = bootstrap.bind(to: source) }
    return self
  }

  package func connect(to address: SocketAddress) -> EventLoopFuture<any Channel> {
    bootstrap.keepingAlive(if: address.pathname == nil).connect(to: address)
  }

  package func connect(path: String) -> EventLoopFuture<any Channel> { bootstrap.connect(unixDomainSocketPath: path) }

  /// - Parameter host: a name or an IP address.
  /// - Returns: an active channel. A name without an address fails with `LookupFailure`.
  package func connect(host: String, port: Int) -> EventLoopFuture<any Channel> {
    if let address = try? SocketAddress(ipAddress: host, port: port) { return connect(to: address) }
    return bootstrap.keepingAlive().connect(host: host, port: port)
  }
}
