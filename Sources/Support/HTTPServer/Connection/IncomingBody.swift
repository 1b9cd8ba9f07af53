import NIOCore

/// The body of a request while it is being received.
final class IncomingBody {
  enum ReadResult {
    case incomplete
    /// The whole body; empty if it went to the sink.
    case complete(ByteBuffer)
    case failed(BodyError)
  }

  private let framing: RequestHead.Body
  private let limit: Int
  private let sink: (any BodySink)?
  /// Must send the response.
  let finish: (Result<ByteBuffer, BodyError>) -> Void
  private var collected = ByteBuffer()
  private var decoder = ChunkedDecoder()

  /// - Parameters:
  ///   - limit: the maximum size in bytes.
  ///   - sink: nil keeps the body in memory.
  init(
    _ framing: RequestHead.Body, limit: Int, sink: (any BodySink)?,
    finish: @escaping (Result<ByteBuffer, BodyError>) -> Void
  ) {
    self.framing = framing
    self.limit = limit
    self.sink = sink
    self.finish = finish
  }

  /// Whether the client has to wait for the sink.
  var isCongested: Bool { sink?.isCongested ?? false }

  /// Whether the sink is still storing received bytes.
  var isSettling: Bool { sink.map { !$0.isSettled } ?? false }

  func take(from input: inout ByteBuffer?) throws(RequestError) -> ReadResult {
    if let sink { return try pass(from: &input, to: sink) }
    switch framing {
    case .none: return .complete(ByteBuffer())
    case .length(let length): return take(length, from: &input)
    case .chunked: return try takeChunks(from: &input)
    }
  }

  private func take(_ length: Int, from input: inout ByteBuffer?) -> ReadResult {
    if collected.readableBytes == 0, let whole = input?.readSlice(length: length) { return .complete(whole) }
    let missing = length - collected.readableBytes
    let here = min(missing, input?.readableBytes ?? 0)
    if var part = input?.readSlice(length: here) { collected.writeBuffer(&part) }
    return here == missing ? .complete(collected) : .incomplete
  }

  private func takeChunks(from input: inout ByteBuffer?) throws(RequestError) -> ReadResult {
    let used = try input?.withUnsafeReadableBytes { (bytes) throws(RequestError) -> Int in
      try decoder.feed(bytes) { collected.writeBytes($0) }
    }
    input?.moveReaderIndex(forwardBy: used ?? 0)
    if collected.readableBytes > limit { return .failed(.tooLarge(size: collected.readableBytes)) }
    return decoder.isDone ? .complete(collected) : .incomplete
  }

  private func pass(from input: inout ByteBuffer?, to sink: any BodySink) throws(RequestError) -> ReadResult {
    let isWhole: Bool
    switch framing {
    case .none: isWhole = true
    case .length(let length):
      let here = min(length - sink.size, input?.readableBytes ?? 0)
      if let part = input?.readSlice(length: here) { sink.write(part) }
      isWhole = sink.size == length
    case .chunked:
      if case .failed(let error) = try takeChunks(from: &input) { return .failed(error) }
      sink.write(collected)
      collected = ByteBuffer()
      if sink.size > limit { return .failed(.tooLarge(size: sink.size)) }
      isWhole = decoder.isDone
    }
    if let failure = sink.failure { return .failed(.notStored(failure)) }
    return isWhole && sink.isSettled ? .complete(ByteBuffer()) : .incomplete
  }
}

/// The rest of a body that the handler does not read.
final class DiscardedBody {
  private var left: Int
  private let isChunked: Bool
  private var decoder = ChunkedDecoder()

  init(framing: RequestHead.Body) {
    if case .length(let length) = framing { left = length } else { left = 0 }
    isChunked = framing == .chunked
  }

  /// Whether the end of the body was reached.
  func discard(_ input: inout ByteBuffer?) throws(RequestError) -> Bool {
    if isChunked {
      let used = try input?.withUnsafeReadableBytes { (bytes) throws(RequestError) -> Int in
        try decoder.feed(bytes) { _ in }
      }
      input?.moveReaderIndex(forwardBy: used ?? 0)
      return decoder.isDone
    }
    let here = min(left, input?.readableBytes ?? 0)
    input?.moveReaderIndex(forwardBy: here)
    left -= here
    return left == 0
  }
}
