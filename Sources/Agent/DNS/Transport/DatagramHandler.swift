import Logging
import NIOCore
import ProconsulSystem

/// Answers UDP queries. The responses to one batch of reads are written to one buffer and sent with one flush.
final class DatagramHandler: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>
  typealias OutboundOut = AddressedEnvelope<ByteBuffer>

  /// Responses are sent early once a batch has this many bytes.
  private static let batchByteMax = 256 * 1024

  private let engine: QueryEngine
  private var answers: ByteBuffer
  private var recipients: [(route: Route, start: Int, length: Int)] = []
  private var isSendScheduled = false
  private var isOpen = true

  /// The destination of a response and, for a socket bound to a wildcard address, its source.
  private struct Route {
    let client: SocketAddress
    let source: ResponseSource?
  }

  init(_ engine: QueryEngine, allocator: ByteBufferAllocator) {
    self.engine = engine
    answers = allocator.buffer(capacity: 32 * 1024)
    recipients.reserveCapacity(256)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = unwrapInboundIn(data)
    let sender = envelope.remoteAddress
    let route = Route(client: sender, source: envelope.metadata?.packetInfo.map(ResponseSource.init))
    let outcome = envelope.data.withUnsafeReadableBytes { bytes in
      engine.handle(bytes, over: .datagram, from: sender.dnsAddress) {
        { [self] bytes in
          guard isOpen else { return }
          enqueue(bytes, to: route, context)
          sendSoon(context)
        }
      }
    }
    if case .ready = outcome { enqueue(engine.answer, to: route, context) }
  }

  private func enqueue(_ answer: UnsafeRawBufferPointer, to route: Route, _ context: ChannelHandlerContext) {
    let start = answers.writerIndex
    recipients.append((route, start, answers.writeBytes(answer)))
    if answers.readableBytes > Self.batchByteMax { send(context) }
  }

  /// Servers answer many queries at once, so late responses are batched, too.
  private func sendSoon(_ context: ChannelHandlerContext) {
    guard !isSendScheduled else { return }
    if engine.waitingCount == 0 { return send(context) }
    isSendScheduled = true
    context.eventLoop.assumeIsolated().execute { [self] in
      isSendScheduled = false
      if isOpen { send(context) }
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { isOpen = false }

  func channelReadComplete(context: ChannelHandlerContext) {
    send(context)
  }

  private func send(_ context: ChannelHandlerContext) {
    guard let first = recipients.first else { return }
    // Either all datagrams of a socket have their destination address, or none.
    if first.route.source == nil { write(context) } else { sendFromSources(context) }
    recipients.removeAll(keepingCapacity: true)
    // Reuses the memory unless the kernel has not accepted everything yet.
    answers.clear()
  }

  private func write(_ context: ChannelHandlerContext) {
    for (route, start, length) in recipients {
      guard let slice = answers.getSlice(at: start, length: length) else { continue }
      context.write(wrapOutboundOut(AddressedEnvelope(remoteAddress: route.client, data: slice)), promise: nil)
    }
    context.flush()
  }

  private func sendFromSources(_ context: ChannelHandlerContext) {
    Self.withSocket(of: context.channel) { socket in
      answers.withUnsafeReadableBytes { bytes in
        for (route, start, length) in recipients {
          route.source?.send(
            UnsafeRawBufferPointer(rebasing: bytes[start..<start + length]), to: route.client, over: socket)
        }
      }
    }
  }

  /// Does nothing if the channel is closed.
  private static func withSocket(of channel: any Channel, _ body: (NIOBSDSocket.Handle) -> Void) {
    try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self, body)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // Errors of single datagrams (closed port, message too long) only affect their sender.
    engine.environment.logger.debug("DNS datagram error", metadata: ["error": "\(error)"])
  }
}

extension SocketAddress {
  /// The IP address; nil for others.
  var dnsAddress: DNSAddress? {
    switch self {
    case .v4: withAddressBytes { .v4(UInt32(bigEndian: $0.loadUnaligned(as: UInt32.self))) }
    case .v6:
      withAddressBytes { bytes in
        let halves = [bytes[..<8], bytes[8...]].map { $0.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
        return DNSAddress(upper: halves[0], lower: halves[1])
      }
    case .unixDomainSocket: nil
    }
  }
}
