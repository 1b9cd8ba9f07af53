import NIOCore

/// The body of an HTTP/2 request while it is being received.
final class StreamBody {
  private let limit: Int
  private let sink: (any BodySink)?
  /// Must send the response.
  let finish: (Result<ByteBuffer, BodyError>) -> Void
  private var collected = ByteBuffer()
  private var size = 0

  /// - Parameters:
  ///   - limit: the maximum size in bytes.
  ///   - sink: nil keeps the body in memory.
  init(limit: Int, sink: (any BodySink)?, finish: @escaping (Result<ByteBuffer, BodyError>) -> Void) {
    self.limit = limit
    self.sink = sink
    self.finish = finish
  }

  /// Whether the client has to wait for the sink.
  var isCongested: Bool { sink?.isCongested ?? false }

  func append(_ bytes: ByteBuffer) {
    size += bytes.readableBytes
    guard size <= limit else { return }
    if let sink { sink.write(bytes) } else { collected.writeImmutableBuffer(bytes) }
  }

  /// Nil while bytes are missing or not stored yet.
  ///
  /// - Parameter hasEnded: whether the client has sent everything.
  func result(hasEnded: Bool) -> Result<ByteBuffer, BodyError>? {
    if size > limit { return .failure(.tooLarge(size: size)) }
    if let failure = sink?.failure { return .failure(.notStored(failure)) }
    return hasEnded && sink?.isSettled != false ? .success(collected) : nil
  }
}
