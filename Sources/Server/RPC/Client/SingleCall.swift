import Model
import NIOCore
import ProconsulRPCFraming

/// One RPC on a TLS connection of its own.
struct SingleCall: Sendable {
  let group: any EventLoopGroup
  let localAddress: String?
  /// The timeout of the call, counted from when it has a connection.
  let timeout: TimeAmount

  /// - Parameter secure: performs the handshake, on the loop of the channel.
  func send(
    _ method: String, _ argument: RPCArgument, to address: String, opening: ServerProtocol,
    secure: @escaping @Sendable (any Channel) -> EventLoopFuture<Void>
  ) async throws -> ByteBuffer {
    let dialer = ServerDialer(
      timeout: min(.nanoseconds(timeout.nanoseconds / 3), .seconds(10)), localAddress: localAddress)
    let channel = try await dialer.connect(to: address, on: group.next())
      .flatMapErrorThrowing { throw RPCError.connecting(ConnectionFailure($0)) }.get()
    let deadline = channel.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    defer {
      deadline.cancel()
      channel.close(promise: nil)
    }
    do {
      try await channel.writeAndFlush(ByteBuffer(bytes: [opening.rawValue]))
      try await channel.eventLoop.flatSubmit { secure(channel) }.get()
    } catch {
      throw RPCError.connecting(ConnectionFailure(error))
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
    finish(.failure(.broken(.closed)))
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { finish(.failure(.broken(.closed))) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    finish(.failure(.broken(ConnectionFailure(error))))
    context.close(promise: nil)
  }

  private func finish(_ result: Result<ByteBuffer, RPCError>) {
    let promise = promise
    self.promise = nil
    promise?.completeWith(result.mapError { $0 as any Error })
  }
}
