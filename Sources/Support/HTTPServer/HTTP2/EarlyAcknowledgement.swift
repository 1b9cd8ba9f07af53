package import NIOCore

/// Puts the server's settings into force for the first requests of a connection.
///
/// Clients may send requests before they have seen those settings (RFC 9113 section 3.4). Until they are acknowledged,
/// `NIOHTTP2Handler` ends the connection at 100 streams or 16 KiB of headers. So the acknowledgement is moved forward, to
/// right after the client's preface. That is safe because the settings only allow more than those defaults.
package struct EarlyAcknowledgement {
  private enum Phase {
    /// Within the fixed bytes that begin the preface.
    case magic
    /// Within the client's SETTINGS frame, which ends the preface.
    case settings
    case awaitingAcknowledgement
    case done
  }

  /// An empty SETTINGS frame with the flag ACK. Every frame header has this length (RFC 9113 section 4.1).
  static let frame: [UInt8] = [0, 0, 0, 4, 1, 0, 0, 0, 0]

  private var phase = Phase.magic
  /// Bytes until the next frame header.
  private var remaining = 24
  /// An incomplete frame header.
  private var held = ByteBuffer()

  package init() {}

  /// Whether all further bytes pass unchanged.
  var isDone: Bool { phase == .done }

  /// - Returns: the bytes to pass on.
  package mutating func rewrite(_ bytes: ByteBuffer) -> ByteBuffer {
    if isDone { return bytes }
    var input = held
    input.writeImmutableBuffer(bytes)
    var output = ByteBuffer()
    while !isDone {
      let passed = input.readableBytesView.prefix(remaining)
      output.writeBytes(passed)
      input.moveReaderIndex(forwardBy: passed.count)
      remaining -= passed.count
      if remaining == 0, phase == .settings {
        output.writeBytes(Self.frame)
        phase = .awaitingAcknowledgement
      }
      guard let header = input.getBytes(at: input.readerIndex, length: Self.frame.count) else { break }
      if phase == .awaitingAcknowledgement, Self.isAcknowledgement(header) {
        input.moveReaderIndex(forwardBy: header.count)
        output.writeBuffer(&input)
        phase = .done
      } else {
        remaining = header.count + header.prefix(3).reduce(0) { $0 << 8 | Int($1) }
        if phase == .magic { phase = .settings }
      }
    }
    held = ByteBuffer(bytes: input.readableBytesView)
    return output
  }

  private static func isAcknowledgement(_ header: [UInt8]) -> Bool {
    header.starts(with: frame.prefix(4)) && header[4] & 1 == 1
  }
}

final class EarlyAcknowledgementHandler: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  private var core = EarlyAcknowledgement()

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = core.rewrite(unwrapInboundIn(data))
    context.fireChannelRead(wrapInboundOut(bytes))
    if core.isDone { context.pipeline.syncOperations.removeHandler(self, promise: nil) }
  }
}
