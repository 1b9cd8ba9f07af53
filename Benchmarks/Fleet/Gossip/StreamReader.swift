import NIOCore
import ProconsulGossip

/// Reads the one encrypted message that the other side of a gossip stream sends.
final class StreamReader: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  enum Outcome {
    case message(StreamMessage)
    /// A large message has arrived completely, and was not decoded.
    case skipped
    case failed
  }

  /// The type of the message and its length (wire/gossip.md, section 3).
  private static let headerCount = 5
  /// Errors are shorter than this, and are always decoded.
  private static let skippedMinimum = 4096

  private let codec: PacketCodec
  private let label: String
  private let isServing: Bool
  private let decodes: () -> Bool
  private var done: ((Outcome) -> Void)?
  private var bytes: [UInt8] = []
  private var receivedCount = 0
  private var expectedCount: Int?
  private var isSkipping = false

  /// - Parameters:
  ///   - isServing: whether the other side has opened the stream.
  ///   - decodes: whether a large message that begins to arrive is wanted.
  init(
    _ codec: PacketCodec, label: String, isServing: Bool, decodes: @escaping () -> Bool,
    done: @escaping (Outcome) -> Void
  ) {
    self.codec = codec
    self.label = label
    self.isServing = isServing
    self.decodes = decodes
    self.done = done
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let buffer = unwrapInboundIn(data)
    receivedCount += buffer.readableBytes
    if !isSkipping { buffer.withUnsafeReadableBytes { bytes += $0 } }
    // Whoever opens a stream begins with the label of the pool: a type, a length and the text.
    let start = isServing && !label.isEmpty ? 2 + label.utf8.count : 0
    if expectedCount == nil, bytes.count >= start + Self.headerCount {
      let count = bytes[start + 1..<start + Self.headerCount].reduce(0) { $0 << 8 | Int($1) }
      expectedCount = start + Self.headerCount + count
      isSkipping = count >= Self.skippedMinimum && !decodes()
      if isSkipping { bytes = [] }
    }
    guard let expectedCount, receivedCount >= expectedCount else { return }
    if isSkipping { return finish(.skipped) }
    finish((try? codec.openStream(bytes, fromOpener: isServing)).map { .message($0) } ?? .failed)
  }

  func channelInactive(context: ChannelHandlerContext) { finish(.failed) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { finish(.failed) }

  private func finish(_ outcome: Outcome) { done.take()?(outcome) }
}
