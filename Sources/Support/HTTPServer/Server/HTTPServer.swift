import ProconsulDialing
package import NIOCore
import NIOPosix
import NIOSSL
import ProconsulFileDescriptors
import ProconsulSystem
import SystemPackage
import TransportSecurity

/// Listening sockets and the connections that they accepted.
package final class HTTPServer: Sendable {
  private let group: any EventLoopGroup
  private let limits: @Sendable () -> HTTPLimits
  private let clients = ClientConnections()
  private let surplusClients = ClientConnections()
  private let streams = ClientConnections()
  private let loops: [ObjectIdentifier: NIOLoopBoundBox<LoopConnections>]

  /// - Parameters:
  ///   - group: the event loops that connections run on; it outlives the server.
  ///   - limits: called for each new connection, so that reloaded limits take effect.
  ///   - report: is told of clients that do not get as far as a request.
  ///   - handler: creates the handler for one event loop.
  package init(
    group: any EventLoopGroup, limits: @escaping @Sendable () -> HTTPLimits = { HTTPLimits() },
    timeouts: HTTPTimeouts = HTTPTimeouts(), report: @escaping HandshakeProblem.Report = { _, _ in },
    handler: (any EventLoop) -> sending any RequestHandler
  ) {
    self.group = group
    self.limits = limits
    var loops: [ObjectIdentifier: NIOLoopBoundBox<LoopConnections>] = [:]
    for loop in group.makeIterator() {
      let connections = LoopConnections(loop: loop, handler: handler(loop), timeouts: timeouts, report: report)
      loops[ObjectIdentifier(loop)] = .makeBoxSendingValue(connections, eventLoop: loop)
    }
    self.loops = loops
  }

  /// Sockets that are open.
  package struct Listening: Sendable {
    package let channels: [any Channel]
    fileprivate let unixPaths: [String]
    fileprivate let server: HTTPServer

    /// The bound addresses, with the actual ports where 0 was requested.
    package var addresses: [SocketAddress] { channels.compactMap(\.localAddress) }

    /// Stops accepting, completes responses in progress and aborts blocking requests.
    ///
    /// - Parameter grace: how long responses may take.
    package func stop(grace: TimeAmount = .seconds(2)) async {
      await stopAccepting()
      await withTaskGroup(of: Void.self) { tasks in
        for connections in server.loops.values {
          tasks.addTask {
            let drained = connections.eventLoop.flatSubmit { connections.value.drain() }
            let deadline = connections.eventLoop.scheduleTask(in: grace) { connections.value.abort() }
            try? await drained.get()
            deadline.cancel()
          }
        }
      }
    }

    /// Closes the listening sockets. Existing connections continue.
    package func stopAccepting() async {
      for channel in channels { try? await channel.close() }
      for path in unixPaths { try? FileSystem.removeFile(path) }
    }
  }

  /// Opens all sockets, or none.
  ///
  /// - Throws: `HTTPListenError` for the first that fails.
  package func start(_ listeners: [HTTPListener]) async throws -> Listening {
    var channels: [any Channel] = []
    do {
      for listener in listeners {
        do { channels.append(try await bind(listener)) } catch {
          throw HTTPListenError(address: listener.address, isSecure: listener.tls != nil, cause: error)
        }
      }
    } catch {
      for channel in channels { try? await channel.close() }
      throw error
    }
    let paths = listeners.compactMap { listener -> String? in
      if case .unix(let path, _) = listener.address { path } else { nil }
    }
    return Listening(channels: channels, unixPaths: paths, server: self)
  }

  private func bind(_ listener: HTTPListener) async throws -> any Channel {
    let bootstrap = ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: ConnectionGate.backlog)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer(ConnectionGate.install(for: .clients))
      .childChannelOption(.maxMessagesPerRead, value: 4)
      // Clients may half-close before they read the response. Over TLS, that ends the connection.
      .childChannelOption(.allowRemoteHalfClosure, value: listener.tls == nil)
      // Requests are small: most fit into half a kilobyte, and every open connection keeps a buffer.
      .childChannelOption(
        .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 256, initial: 512, maximum: 64 * 1024)
      )
      .childChannelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture { try self.accept(channel, listener) }
      }
    switch listener.address {
    case .tcp(let host, let port):
      let address = try await HostResolver.addresses(of: host, port: port)[0]
      return try await bootstrap.childChannelOption(.tcpOption(.tcp_nodelay), value: 1).bind(to: address).get()
    case .unix(let path, let mode):
      let channel = try await bootstrap.bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true).get()
      do {
        // The owner first: changing it clears some permission bits (chown(2)).
        if listener.user != nil || listener.group != nil {
          try FileSystem.setOwner(of: path, user: listener.user, group: listener.group)
        }
        if let mode { try FileSystem.setPermissions(of: path, to: mode) }
      } catch {
        try? await channel.close()
        throw error
      }
      return channel
    }
  }

  private func accept(_ channel: any Channel, _ listener: HTTPListener) throws {
    let limits = limits()
    guard let connections = loops[ObjectIdentifier(channel.eventLoop)]?.value else {
      throw IOError(errnoCode: Errno.invalidArgument.rawValue, reason: "connection on a foreign event loop")
    }
    var surplus: SurplusConnection?
    if let address = channel.remoteAddress?.ipAddress {
      if clients.admit(address, limit: limits.connectionsPerClient) {
        channel.closeFuture.whenComplete { [clients] _ in clients.release(address) }
      } else if surplusClients.admit(address, limit: limits.surplusConnections) {
        let admitted = SurplusConnection(address, limit: limits.connectionsPerClient, among: surplusClients)
        channel.closeFuture.assumeIsolated().whenComplete { _ in admitted.release() }
        surplus = admitted
      } else {
        connections.handler.refusedConnection(from: address, limit: limits.connectionsPerClient)
        return try refuse(channel, listener)
      }
    }
    let connection = HTTP1Connection(connections, headLimit: limits.headSize, surplus: surplus)
    if let tls = listener.tls {
      guard let context = tls() else {
        throw IOError(errnoCode: Errno.noSuchFileOrDirectory.rawValue, reason: "no certificate")
      }
      let quota = StreamQuota(address: channel.remoteAddress?.ipAddress, counts: streams, limits: self.limits)
      let selection = ProtocolSelection(replacing: connection) { [surplus] in
        HTTP2Connection(connections, quota: quota, surplus: surplus)
      }
      try channel.pipeline.syncOperations.addHandlers(
        ServerTLS(context).handlers(timeout: listener.handshakeTimeout, report: connections.report) + [selection])
    }
    try channel.pipeline.syncOperations.addHandler(connection)
  }

  private func refuse(_ channel: any Channel, _ listener: HTTPListener) throws {
    // No error response is possible before the TLS handshake.
    guard listener.tls == nil else {
      throw IOError(errnoCode: Errno.tooManyOpenFiles.rawValue, reason: "too many connections of one client")
    }
    let text = SurplusConnection.refusal
    let response =
      "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain; charset=utf-8\r\n"
      + "Content-Length: \(text.utf8.count)\r\nConnection: close\r\n\r\n" + text
    try channel.pipeline.syncOperations.addHandler(RefusedConnection(response: response))
  }
}

/// Sends an error response on a rejected connection and closes it.
private final class RefusedConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let response: String

  init(response: String) { self.response = response }

  func channelActive(context: ChannelHandlerContext) {
    context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: response)), promise: nil)
    context.close(mode: .output, promise: nil)
    context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(500)) { context.close(promise: nil) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {}
}
