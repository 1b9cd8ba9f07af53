// ProconsulDialing: every outgoing connection, and the lookup of host names.
//
// It owns the keepalive, the deadlines and the resolver. TLS is a handler from `TransportSecurity`, which is a module of its own
// because the client library can be built without it.
//
//     host name ─▶ HostResolver ─▶ Connector ─▶ channel ─▶ ClientTLS

import Basics
package import NIOCore
import NIOPosix
import ProconsulSystem

/// Opens one TCP connection, or one connection to a Unix socket. Connecting fails with `ConnectionFailure` only.
package struct Connector {
  package typealias Preparation = @Sendable (any Channel) throws -> Void

  private let loop: any EventLoop
  private let timeout: TimeAmount
  private let bootstrap: ClientBootstrap
  private var source: SocketAddress?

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

  /// For a connection whose bytes are passed on to another: either direction can end alone, and each event reads once.
  ///
  /// Unlike `option`, this is compiled for the types of its options, which matters to a proxy that opens many connections.
  package func relaying(
    into allocator: any RecvByteBufferAllocator, waterMark: ChannelOptions.Types.WriteBufferWaterMark
  ) -> Connector {
    _ = bootstrap.channelOption(.allowRemoteHalfClosure, value: true).channelOption(.recvAllocator, value: allocator)
      .channelOption(.maxMessagesPerRead, value: 1).channelOption(.writeBufferWaterMark, value: waterMark)
    return self
  }

  /// Sets the source address; nil lets the system choose.
  package func from(_ source: SocketAddress?) -> Connector {
    if let source { _ = bootstrap.bind(to: source) }
    var bound = self
    bound.source = source
    return bound
  }

  package func connect(to address: SocketAddress) -> EventLoopFuture<any Channel> {
    bootstrap.keepingAlive(if: address.pathname == nil).connect(to: address).flatMapErrorThrowing { [source] in
      throw ConnectionFailure(dialing: address.pathname == nil ? "tcp" : "unix", address.place, from: source, $0)
    }
  }

  package func connect(path: String) -> EventLoopFuture<any Channel> {
    bootstrap.connect(unixDomainSocketPath: path)
      .flatMapErrorThrowing { throw ConnectionFailure(dialing: "unix", path, $0) }
  }

  /// Tries all addresses of a name, as RFC 8305 describes.
  ///
  /// - Parameter host: a name or an IP address.
  package func connect(host: String, port: Int) -> EventLoopFuture<any Channel> {
    if UInt16(exactly: port) != nil, let address = try? SocketAddress(ipAddress: host, port: port) {
      return connect(to: address)
    }
    let found = HostResolver.addresses(of: host, port: port, within: timeout, on: loop)
    return bootstrap.keepingAlive().resolver(FoundAddresses(found: found)).connect(host: host, port: port)
      .flatMapError { error in found.flatMapThrowing { _ in throw error } }
      .flatMapErrorThrowing { [source] in
        throw ConnectionFailure(dialing: "tcp", HostAndPort.join(host, port), from: source, $0)
      }
  }

  /// Makes a channel of a TCP socket that is connected already, and takes ownership of it.
  package func adopt(_ descriptor: Int32) -> EventLoopFuture<any Channel> {
    bootstrap.keepingAlive().withConnectedSocket(descriptor)
  }
}

/// Hands the result of one lookup to NIO, which asks for each family separately.
private struct FoundAddresses: Resolver, Sendable {
  let found: EventLoopFuture<[SocketAddress]>

  func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
    found.map { $0.filter { $0.protocol == .inet } }
  }

  func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
    found.map { $0.filter { $0.protocol == .inet6 } }
  }

  func cancelQueries() {}
}
