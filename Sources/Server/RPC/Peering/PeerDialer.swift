import Basics
import Model
package import NIOCore
import NIOHPACK
import NIOSSL
import ProconsulDialing
package import ProconsulGRPC
import ProconsulKernel
package import ProconsulPeering
import TransportSecurity

/// Connects to the servers of an acceptor. Each call has a connection of its own.
package struct PeerDialer: PeerTransport {
  /// For connecting, for the handshake, and for the answer to an exchange.
  private static let timeout = TimeAmount.seconds(5)

  private let loop: any EventLoop

  package init(on loop: any EventLoop) { self.loop = loop }

  package func exchange(
    _ request: SecretExchange, at target: PeerTarget,
    _ completion: @escaping @Sendable (Result<SecretExchange.Reply, GRPCStatus>) -> Void
  ) {
    connect(to: target) { result in
      // A follower may hold the call while its cluster elects a leader.
      UnaryCall(on: loop).start(
        SecretExchange.path, request.protobuf(), HPACKHeaders(), timeout: Self.timeout * 2, connect: { $0(result) }
      ) { response in
        if case .success(let connection) = result { connection.close() }
        completion(
          response.flatMap { response in
            Result { try SecretExchange.Reply(protobuf: response.message) }
              .mapError { _ in GRPCStatus(.internal, "the answer does not decode") }
          })
      }
    }
  }

  package func openStream(
    to target: PeerTarget, events: @escaping PeerEvents,
    _ completion: @escaping @Sendable (Result<any PeerLink, GRPCStatus>) -> Void
  ) {
    connect(to: target) { result in
      completion(
        result.map { connection in
          let call = connection.call(PeerStreamService.streamPath, nil, DialedStream(connection, events))
          return DialedLink(connection: connection, call: call)
        })
    }
  }

  /// `completion` runs on the loop.
  private func connect(to target: PeerTarget, _ completion: @escaping StreamConnections.Completion) {
    let (host, port) = HostAndPort.split(target.address) ?? ("", 0)
    Connector(on: loop, timeout: Self.timeout)
      .option(.tcpOption(.tcp_nodelay), 1)
      // The server speaks first, and there is no handler for that yet.
      .option(.autoRead, false)
      .connect(host: host, port: Int(port))
      .flatMapThrowing { channel in
        do {
          return try Self.start(on: channel, target)
        } catch {
          channel.close(promise: nil)
          throw error
        }
      }
      .flatMap { $0 }
      .whenComplete { result in completion(result.mapError { GRPCStatus(ConnectionFailure($0)) }) }
  }

  /// Consul's servers select no application protocol, so none is insisted on.
  private static func start(
    on channel: any Channel, _ target: PeerTarget
  ) throws -> EventLoopFuture<GRPCConnection> {
    var handshake = channel.eventLoop.makeSucceededVoidFuture()
    if !target.roots.isEmpty {
      let roots = try target.roots.flatMap { try NIOSSLCertificate.fromPEMBytes(Array($0.utf8)) }
      let context = try TLSContext(.client, .init(trust: TrustStore(roots), protocols: ["h2"]))
      handshake = OutgoingSecurity.handshake(on: channel, context, ServerName(target.serverName), timeout: timeout)
    }
    let connection = try GRPCConnection(
      on: channel, authority: target.serverName.isEmpty ? target.address : target.serverName,
      scheme: target.roots.isEmpty ? "http" : "https")
    channel.setOption(.autoRead, value: true).whenFailure { _ in }
    return handshake.flatMap { @Sendable in channel.eventLoop.makeSucceededFuture(connection) }
  }
}

private struct DialedLink: PeerLink {
  let connection: GRPCConnection
  let call: GRPCClientCall

  func send(_ message: [UInt8], written: @escaping @Sendable () -> Void) {
    let promise = connection.loop.makePromise(of: Void.self)
    promise.futureResult.whenComplete { _ in written() }
    call.send(ByteBuffer(grpcMessage: message), written: promise)
  }

  func setReading(_ isReading: Bool) { connection.loop.execute { call.setReading(isReading) } }

  func close(_ status: GRPCStatus) {
    setReading(true)
    call.send(ByteBuffer(), isLast: true)
    let deadline = connection.loop.scheduleTask(in: PeerStreamService.closingTime) { connection.close() }
    connection.whenClosed { deadline.cancel() }
  }
}

private final class DialedStream: GRPCResponses {
  private let connection: GRPCConnection
  private let events: PeerEvents

  init(_ connection: GRPCConnection, _ events: @escaping PeerEvents) {
    self.connection = connection
    self.events = events
  }

  func received(_ message: ByteBuffer) { events(.message(Array(message.readableBytesView))) }

  func ended(_ status: GRPCStatus) {
    events(.closed(status))
    connection.close()
  }
}
