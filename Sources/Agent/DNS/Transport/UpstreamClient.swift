import ProconsulDialing
import Logging
import NIOCore
import NIOPosix

/// Queries upstream servers one after the other until one answers. Each query has its own socket and ID, to protect against
/// forged responses (RFC 5452). Only used on its loop.
final class UpstreamClient {
  private let loop: any EventLoop
  private let directory: RecursorDirectory
  private let logger: Logger

  init(loop: any EventLoop, directory: RecursorDirectory, logger: Logger) {
    self.loop = loop
    self.directory = directory
    self.logger = logger
  }

  /// Forwards a client's query unmodified.
  /// - Parameter completion: receives the response with the client's ID; nil if no server returned a usable one.
  func forward(
    _ message: [UInt8], _ question: DNSQuestion, over transport: DNSTransport, _ configuration: ResolverConfiguration,
    _ completion: @escaping ([UInt8]?) -> Void
  ) {
    guard message.count >= DNSHeader.byteCount else { return completion(nil) }
    let number = (message[0], message[1])
    ask(message, question, over: transport, configuration) { response in
      guard var response else { return completion(nil) }
      (response[0], response[1]) = number
      completion(response)
    }
  }

  /// Sends a query of the agent itself.
  /// - Parameter completion: receives the answer records; empty if there is no usable response.
  func records(
    for question: DNSQuestion, _ configuration: ResolverConfiguration, _ completion: @escaping ([DNSRecord]) -> Void
  ) {
    let message = DNSQuery(id: 0, flags: .recursionDesired, question: question).encoded()
    ask(message, question, over: .datagram, configuration) { response in
      guard let read = response.flatMap({ try? DNSMessage($0) }) else { return completion([]) }
      guard read.header.flags.contains(.truncated) else { return completion(read.answers) }
      self.ask(message, question, over: .stream, configuration) { response in
        completion(response.flatMap { try? DNSMessage($0) }?.answers ?? read.answers)
      }
    }
  }

  private func ask(
    _ message: [UInt8], _ question: DNSQuestion, over transport: DNSTransport, _ configuration: ResolverConfiguration,
    _ completion: @escaping ([UInt8]?) -> Void
  ) {
    let servers =
      switch configuration.settings.recursorStrategy {
      case .sequential: configuration.recursors
      case .random: configuration.recursors.shuffled()
      }
    ask(servers[...], message, question, transport, configuration.settings.recursorTimeout, completion)
  }

  private func ask(
    _ servers: ArraySlice<RecursorAddress>, _ message: [UInt8], _ question: DNSQuestion, _ transport: DNSTransport,
    _ timeout: Duration, _ completion: @escaping ([UInt8]?) -> Void
  ) {
    guard let server = servers.first else { return completion(nil) }
    var message = message
    let id = UInt16.random(in: .min ... .max)
    message[0] = UInt8(truncatingIfNeeded: id >> 8)
    message[1] = UInt8(truncatingIfNeeded: id)
    let exchange = UpstreamExchange(message: message, question: question, timeout: TimeAmount(timeout))
    directory.address(of: server, on: loop).flatMap { [loop] address in
      address.map { exchange.start(with: $0, over: transport, on: loop) }
        ?? loop.makeFailedFuture(UpstreamExchange.NoAddress())
    }.assumeIsolated().whenComplete { result in
      switch result {
      case .success(let response):
        let code = response.withUnsafeBytes { DNSFlags(rawValue: UInt16($0[2]) << 8 | UInt16($0[3])).responseCode }
        if code == .noError || code == .nameError { return completion(response) }
        self.logger.debug(
          "recurse failed",
          metadata: ["recursor": "\(server)", "name": "\(question.name)", "rcode": "\(code.rawValue)"])
      case .failure(let error):
        self.logger.debug(
          "recurse failed", metadata: ["recursor": "\(server)", "name": "\(question.name)", "error": "\(error)"])
      }
      self.ask(servers.dropFirst(), message, question, transport, timeout, completion)
    }
  }
}

/// One query to one server.
private struct UpstreamExchange: Sendable {
  let message: [UInt8]
  let question: DNSQuestion
  let timeout: TimeAmount

  struct NoAddress: Error {}
  struct TimedOut: Error {}
  struct Closed: Error {}

  /// - Returns: the response, with at least a header.
  func start(with address: SocketAddress, over transport: DNSTransport, on loop: any EventLoop) -> EventLoopFuture<
    [UInt8]
  > {
    let promise = loop.makePromise(of: [UInt8].self)
    let exchange = self
    let timer = loop.scheduleTask(in: timeout) { promise.fail(TimedOut()) }
    let connected: EventLoopFuture<any Channel>
    switch transport {
    case .datagram:
      connected = DatagramBootstrap(group: loop)
        .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: DNSMessageWriter.byteMax))
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(exchange.datagramHandler(for: address, promise))
          }
        }
        .connect(to: address)
    case .stream:
      connected = Connector(on: loop, timeout: timeout) { channel in
        try channel.pipeline.syncOperations.addHandlers(
          ByteToMessageHandler(DNSFrameDecoder()), exchange.streamHandler(promise))
      }.connect(to: address)
    }
    connected.whenFailure { promise.fail($0) }
    promise.futureResult.whenComplete { _ in
      timer.cancel()
      connected.whenSuccess { $0.close(promise: nil) }
    }
    return promise.futureResult
  }

  /// Ignores datagrams that are not the response.
  private func datagramHandler(for server: SocketAddress, _ promise: EventLoopPromise<[UInt8]>)
    -> UpstreamHandler<AddressedEnvelope<ByteBuffer>>
  {
    let query = AddressedEnvelope(remoteAddress: server, data: ByteBuffer(bytes: message))
    return UpstreamHandler(query, promise) { envelope in
      if let bytes = envelope.data.withUnsafeReadableBytes(self.response) { promise.succeed(bytes) }
    }
  }

  /// Fails unless the first message is the response.
  private func streamHandler(_ promise: EventLoopPromise<[UInt8]>) -> UpstreamHandler<ByteBuffer> {
    var query = ByteBufferAllocator().buffer(capacity: message.count + 2)
    query.writeInteger(UInt16(truncatingIfNeeded: message.count))
    query.writeBytes(message)
    return UpstreamHandler(query, promise) { buffer in
      guard let bytes = buffer.withUnsafeReadableBytes(self.response) else { return promise.fail(Closed()) }
      promise.succeed(bytes)
    }
  }

  /// The response to the query; nil if the bytes are not one.
  func response(in bytes: UnsafeRawBufferPointer) -> [UInt8]? {
    var reader = DNSMessageReader(bytes)
    guard
      let header = try? reader.readHeader(), header.flags.contains(.response),
      bytes[0] == message[0], bytes[1] == message[1]
    else { return nil }
    if header.questionCount == 1, let asked = try? reader.readQuestion() {
      guard asked.name.isEqual(to: question.name), asked.type == question.type, asked.class == question.class else {
        return nil
      }
    } else if header.flags.responseCode == .noError {
      // Only error responses may omit the question.
      return nil
    }
    return Array(bytes)
  }
}

/// Sends a query and passes on what arrives. Fails the promise if the channel fails or closes.
private final class UpstreamHandler<Packet: Sendable>: ChannelInboundHandler {
  typealias InboundIn = Packet
  typealias OutboundOut = Packet

  private let query: Packet
  private let promise: EventLoopPromise<[UInt8]>
  private let receive: (Packet) -> Void

  init(_ query: Packet, _ promise: EventLoopPromise<[UInt8]>, receive: @escaping (Packet) -> Void) {
    self.query = query
    self.promise = promise
    self.receive = receive
  }

  func channelActive(context: ChannelHandlerContext) {
    context.writeAndFlush(wrapOutboundOut(query)).whenFailure { [promise] in promise.fail($0) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data)) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    promise.fail(error)
  }

  func channelInactive(context: ChannelHandlerContext) {
    promise.fail(UpstreamExchange.Closed())
  }
}

/// Splits a stream into messages, each prefixed with its length in two bytes (RFC 1035, section 4.2.2).
struct DNSFrameDecoder: ByteToMessageDecoder {
  typealias InboundOut = ByteBuffer

  mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) -> DecodingState {
    guard let message = buffer.readLengthPrefixedSlice(as: UInt16.self) else { return .needMoreData }
    context.fireChannelRead(wrapInboundOut(message))
    return .continue
  }
}
