import Basics
import NIOCore
import NIOPosix
import NIOTLS
import ProconsulAgentConfiguration
import ProconsulFileDescriptors
import ProconsulGRPC
import ProconsulHTTPServer
import ProconsulRPC
import ProconsulTelemetry
import SystemPackage
import TransportSecurity

/// The gRPC listeners for proxies and peered clusters: plaintext (`ports.grpc`) and TLS (`ports.grpc_tls`).
struct GRPCListeners: Sendable {
  private static let handshakeTimeout = TimeAmount.seconds(5)

  private let channels: [any Channel]

  /// Opens all sockets, or none.
  ///
  /// - Parameter forPeers: serves the connections that ask for the server name of a peering; nil if there are none.
  /// - Throws: `AgentError.listen` for an address that cannot be bound.
  init(
    _ server: GRPCServer, forPeers: GRPCServer?, _ configuration: RuntimeConfiguration, _ security: TransportSecurity,
    on group: any EventLoopGroup
  ) async throws {
    let places =
      configuration.addresses.grpc.map { (address: $0, option: "grpc", isSecure: false) }
      + configuration.addresses.grpcTLS.map { (address: $0, option: "grpc_tls", isSecure: true) }
    let rejections = RejectionLog(LogOutput.logger("agent.envoy"), port: "port for gRPC over TLS")
    let limit = ConnectionLimit(configuration.limits.grpcMaxConnectionsPerClient)
    let surplus = RejectionLog(LogOutput.logger("agent.envoy"), port: "port for gRPC")
    let handshakes = HandshakeLog.grpc()
    let isServer = configuration.isServer
    let peeringPrefix = "server.\(configuration.datacenter).peering."
    let serve: @Sendable (any Channel, TLSContext?, GRPCServer) throws -> Void = { channel, context, server in
      try Self.secure(channel, context, rejections, handshakes)
      try channel.pipeline.syncOperations.addHandlers(server.handlers(on: channel.eventLoop))
    }
    var channels: [any Channel] = []
    for place in places {
      let bootstrap = ServerBootstrap(group: group)
        .serverChannelOption(.backlog, value: ConnectionGate.backlog)
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .serverChannelInitializer(ConnectionGate.install(for: .clients))
        .childChannelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try Self.admit(channel, limit, surplus)
            guard place.isSecure else {
              return try channel.pipeline.syncOperations.addHandlers(
                [UnexpectedTLSGuard(report: handshakes.report)] + server.handlers(on: channel.eventLoop))
            }
            guard isServer else { return try serve(channel, security.acceptingContext(.grpc), server) }
            try Self.readServerName(channel) { name in
              if let forPeers, name.lowercased().hasPrefix(peeringPrefix) {
                return try serve(channel, security.peeringContext, forPeers)
              }
              try serve(channel, security.grpcContext(serverName: name), server)
            }
          }
        }
      do {
        switch place.address {
        case .ip(let address, let port):
          channels.append(
            try await bootstrap.childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
              .bind(to: SocketAddress(ipAddress: address.description, port: port)).get())
        case .unix(let path):
          channels.append(try await bootstrap.bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true).get())
        }
      } catch {
        for channel in channels { try? await channel.close() }
        throw AgentError.listen(
          what: "gRPC", address: place.address.description, option: "ports.\(place.option)", error)
      }
    }
    self.channels = channels
  }

  /// - Throws: if the client exceeds the limit, which closes the connection.
  private static func admit(_ channel: any Channel, _ limit: ConnectionLimit, _ rejections: RejectionLog) throws {
    guard let address = channel.remoteAddress?.ipAddress else { return }
    guard limit.acquire(address) else {
      rejections.log("too many connections; see limits.grpc_max_conns_per_client", from: channel.remoteAddress)
      throw IOError(errnoCode: Errno.tooManyOpenFiles.rawValue, reason: "too many connections from one client")
    }
    channel.closeFuture.whenComplete { _ in limit.release(address) }
  }

  /// Waits for the first message of the handshake, and passes on its SNI; "" if it has none.
  private static func readServerName(_ channel: any Channel, _ serve: @escaping (String) throws -> Void) throws {
    let deadline = channel.eventLoop.scheduleTask(in: handshakeTimeout) { channel.close(promise: nil) }
    let reader = SNIHandler { result in
      deadline.cancel()
      do {
        if case .hostname(let name) = result { try serve(name) } else { try serve("") }
      } catch {
        channel.close(promise: nil)
      }
      return channel.eventLoop.makeSucceededVoidFuture()
    }
    try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(reader))
  }

  /// - Throws: if there is no certificate, which closes the connection. Envoy retries.
  private static func secure(
    _ channel: any Channel, _ context: TLSContext?, _ rejections: RejectionLog, _ handshakes: HandshakeLog
  ) throws {
    guard let context else {
      rejections.log(
        "no certificate: the mesh has issued none to this server yet, or tls.grpc names no files and has no use_auto_cert",
        from: channel.remoteAddress)
      throw IOError(errnoCode: Errno.noSuchFileOrDirectory.rawValue, reason: "no certificate")
    }
    try channel.pipeline.syncOperations.addHandlers(
      ServerTLS(context).handlers(timeout: handshakeTimeout, report: handshakes.report))
  }

  func stop() async {
    for channel in channels { try? await channel.close() }
  }
}
