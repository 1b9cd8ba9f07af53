import Model
package import NIOCore
package import ProconsulCA
import ProconsulRPCFraming

/// An RPC by an agent without a certificate, on its own connection (first byte 7; wire/rpc.md, section 2.4).
package struct UncertifiedCall: Sendable {
  private let group: any EventLoopGroup
  private let security: OutgoingSecurity
  private let localAddress: String?
  /// For the whole call.
  private let timeout: TimeAmount

  package init(
    group: any EventLoopGroup, security: OutgoingSecurity, localAddress: String? = nil,
    timeout: TimeAmount = .seconds(30)
  ) {
    self.group = group
    self.security = security
    self.localAddress = localAddress
    self.timeout = timeout
  }

  /// Requests the first certificate from a server.
  package func autoEncrypt(
    signingRequest: String, datacenter: String, token: String, at address: String
  ) async throws -> AutoEncryptReply {
    var request = CASignRequest()
    request.csr = signingRequest
    request.token = token
    let argument = RPCArgument(request, in: datacenter)
    return try AutoEncryptReply(decoding: try await call("AutoEncrypt.Sign", argument, at: address))
  }

  /// Requests the initial configuration of an agent (`auto_config`) from a server.
  package func initialConfiguration(_ request: AutoConfigRequest, at address: String) async throws -> AutoConfigResponse
  {
    let argument = RPCArgument(AutoConfigCall(request), in: request.datacenter)
    return try AutoConfigReply(decoding: try await call(InitialConfiguration.method, argument, at: address)).message
  }

  private func call(_ method: String, _ argument: RPCArgument, at address: String) async throws -> ByteBuffer {
    let dialer = ServerDialer(timeout: .seconds(10), localAddress: localAddress)
    let channel: any Channel
    do {
      channel = try await dialer.connect(to: address, on: group.next()).get()
    } catch {
      throw RPCError.connecting(RPCConnection.failure(error, dialling: address))
    }
    let deadline = channel.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    defer {
      deadline.cancel()
      channel.close(promise: nil)
    }
    do {
      try await channel.writeAndFlush(ByteBuffer(bytes: [ServerProtocol.insecureTLS.rawValue]))
      try await channel.eventLoop.flatSubmit { security.secure(channel, to: address) }.get()
    } catch {
      throw RPCError.connecting(RPCConnection.failure(error, dialling: address))
    }
    return try await channel.eventLoop.flatSubmit {
      let promise = channel.eventLoop.makePromise(of: ByteBuffer.self)
      do {
        try channel.pipeline.syncOperations.addHandler(SingleAnswerHandler(promise))
        var bytes = ByteBuffer()
        bytes.writeRPCMessage(RPCRequestHeader(sequence: 1, method: method), body: argument.body)
        channel.writeAndFlush(bytes, promise: nil)
      } catch {
        promise.fail(error)
      }
      return promise.futureResult
    }.get()
  }
}

/// Receives the only response of a connection.
private final class SingleAnswerHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  /// Limit of a response in bytes; a certificate chain with all roots is far smaller.
  private static let bytesMax = 4 << 20

  private var decoder = RPCMessageDecoder<RPCResponseHeader>(bodyBytesMax: bytesMax)
  private var promise: EventLoopPromise<ByteBuffer>?

  init(_ promise: EventLoopPromise<ByteBuffer>) { self.promise = promise }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    decoder.append(unwrapInboundIn(data))
    do throws(MessageFramingError) {
      guard let message = try decoder.next() else { return }
      let error = message.header.error
      if error.isEmpty { return finish(.success(message.body)) }
      finish(.failure(.remote(RemoteError(error, coded: try? CodedError(decoding: message.body)))))
    } catch {
      finish(.failure(.malformed("\(error)")))
    }
  }

  func channelInactive(context: ChannelHandlerContext) {
    finish(.failure(.broken("EOF")))
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { finish(.failure(.broken("EOF"))) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    finish(.failure(.broken("\(error)")))
    context.close(promise: nil)
  }

  private func finish(_ result: Result<ByteBuffer, RPCError>) {
    let promise = promise
    self.promise = nil
    promise?.completeWith(result.mapError { $0 as any Error })
  }
}
