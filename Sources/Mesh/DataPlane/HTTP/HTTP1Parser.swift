import Basics
import NIOCore
import ProconsulSystem

/// Why bytes are not an HTTP/1 message.
struct HTTP1Error: Error, Equatable {
  static let oversized = HTTP1Error("the head is too large, or has too many fields")

  let reason: String

  init(_ reason: String) { self.reason = reason }
}

/// Splits the bytes of a connection into requests or responses (RFC 9112).
///
/// A request must follow the grammar exactly, since another reading of it could smuggle a second one past the intentions. A
/// response may be as sloppy as Envoy allows, but then it is the last one on its connection.
struct HTTP1Parser {
  enum Event {
    case head(Head, isHTTP10: Bool)
    case body(ByteBuffer)
    /// With the trailers, if there are any.
    case end(Headers?)

    var isHead: Bool {
      if case .head = self { true } else { false }
    }
  }

  typealias Events = CircularBuffer<Event>

  private enum State {
    case startLine, fields
    case body(remaining: Int)
    case bodyUntilClose
    case chunkSize
    case chunk(remaining: Int)
    case chunkEnd, trailers
    /// What follows is not HTTP, or was not asked for.
    case stopped
  }

  /// Whether another message may follow those that have begun.
  private(set) var keepsAlive = true
  private let isRequest: Bool
  private let maxHeadSize: Int
  private var state: State
  private var builder: HTTP1HeadBuilder
  /// Of the current head or trailers, in bytes.
  private var size = 0
  /// How much of the incomplete line is known to have no line feed.
  private var searched = 0
  /// The request that the next response belongs to.
  private var answered = (isHead: false, isUpgrade: false)

  init(isRequest: Bool, maxHeadSize: Int) {
    self.isRequest = isRequest
    self.maxHeadSize = maxHeadSize
    state = isRequest ? .startLine : .stopped
    builder = HTTP1HeadBuilder(isRequest: isRequest)
  }

  /// Whether no line of the next head has been read.
  var isBeforeHead: Bool {
    if case .startLine = state { true } else { false }
  }

  mutating func expectResponse(to request: Head) {
    answered = (request.method == "HEAD", request.isUpgrade)
    state = .startLine
  }

  /// Consumes all of the input but an incomplete line, and what follows the last message. It must not be used after an error.
  mutating func parse(_ input: inout ByteBuffer, into events: inout Events) throws {
    while input.readableBytes > 0 {
      switch state {
      case .stopped:
        return
      case .bodyUntilClose:
        _ = Self.readBody(upTo: .max, from: &input, into: &events)
      case .body(let remaining):
        let left = Self.readBody(upTo: remaining, from: &input, into: &events)
        if left > 0 { state = .body(remaining: left) } else { endMessage(into: &events) }
      case .chunk(let remaining):
        let left = Self.readBody(upTo: remaining, from: &input, into: &events)
        state = left > 0 ? .chunk(remaining: left) : .chunkEnd
      case .startLine, .fields, .chunkSize, .chunkEnd, .trailers:
        let length = try input.withUnsafeReadableBytes { try readLine(in: $0, into: &events) }
        if length == 0 { return }
        input.moveReaderIndex(forwardBy: length)
      }
    }
  }

  /// Completes a response that has no length.
  mutating func inputEnded(into events: inout Events) {
    if case .bodyUntilClose = state { endMessage(into: &events) }
  }

  /// - Returns: how many of the bytes are still missing.
  private static func readBody(upTo limit: Int, from input: inout ByteBuffer, into events: inout Events) -> Int {
    let length = min(limit, input.readableBytes)
    if let bytes = input.readSlice(length: length) { events.append(.body(bytes)) }
    return limit - length
  }

  private mutating func endMessage(trailers: Headers? = nil, into events: inout Events) {
    events.append(.end(trailers))
    state = isRequest && keepsAlive ? .startLine : .stopped
  }

  // MARK: Lines

  /// - Returns: the length of the first line with its end; 0 if it is incomplete.
  private mutating func readLine(in bytes: UnsafeRawBufferPointer, into events: inout Events) throws -> Int {
    guard let start = bytes.baseAddress else { return 0 }
    if case .startLine = state, !builder.mayBeginMessage(bytes) { throw HTTP1Error("it does not begin like HTTP/1") }
    guard let lineFeed = Platform.find(10, in: start + searched, count: bytes.count - searched) else {
      searched = bytes.count
      if size + searched > maxHeadSize + 4 { throw HTTP1Error.oversized }
      return 0
    }
    searched = 0
    let end = lineFeed - start
    let hasCarriageReturn = end > 0 && bytes[end - 1] == 13
    if !hasCarriageReturn { try tolerate("a line ends without a carriage return") }
    let line = UnsafeRawBufferPointer(start: start, count: hasCarriageReturn ? end - 1 : end)
    switch state {
    case .startLine: try readStartLine(line)
    case .fields where line.isEmpty: try endHead(into: &events)
    case .trailers where line.isEmpty:
      size = 0
      endMessage(trailers: try builder.takeTrailers(), into: &events)
    case .fields, .trailers: try readField(line)
    case .chunkSize: try readChunkSize(line)
    case .chunkEnd:
      if !line.isEmpty { try tolerate("a chunk is longer than it says") }
      state = .chunkSize
    case .body, .bodyUntilClose, .chunk, .stopped: break
    }
    return end + 1
  }

  private mutating func tolerate(_ flaw: String) throws {
    if isRequest { throw HTTP1Error(flaw) }
    keepsAlive = false
  }

  /// The limit is on names and values, so a line counts without its separator.
  private mutating func count(_ line: UnsafeRawBufferPointer) throws {
    size += max(line.count - 2, 1)
    if size > maxHeadSize { throw HTTP1Error.oversized }
  }

  private mutating func readStartLine(_ line: UnsafeRawBufferPointer) throws {
    // RFC 9112 section 2.2.
    if line.isEmpty { return }
    try count(line)
    try builder.readStartLine(line)
    state = .fields
  }

  private mutating func readField(_ line: UnsafeRawBufferPointer) throws {
    try count(line)
    if let flaw = try builder.readField(line) { try tolerate(flaw) }
  }

  private mutating func readChunkSize(_ line: UnsafeRawBufferPointer) throws {
    var length = 0
    var rest = line[...]
    while let digit = rest.first.flatMap(Hexadecimal.value), length < 1 << 56 {
      length = length << 4 | Int(digit)
      rest.removeFirst()
    }
    // Some servers pad the size with spaces.
    let extensions = isRequest ? rest : rest.drop(while: \.isSpaceOrTab)
    let hasValidExtensions = isRequest ? Self.areChunkExtensions(extensions) : extensions.first == UInt8(ascii: ";")
    guard rest.count < line.count, extensions.isEmpty || hasValidExtensions else {
      throw HTTP1Error("the size of a chunk is invalid")
    }
    state = length == 0 ? .trailers : .chunk(remaining: length)
  }

  /// Whether the bytes are valid chunk extensions (RFC 9112 section 7.1.1).
  private static func areChunkExtensions(_ bytes: Slice<UnsafeRawBufferPointer>) -> Bool {
    var rest = bytes
    func skip(_ character: Unicode.Scalar) -> Bool {
      guard rest.first == UInt8(ascii: character) else { return false }
      rest.removeFirst()
      return true
    }
    func skipWithSpaces(_ character: Unicode.Scalar) -> Bool {
      let trimmed = rest.drop(while: \.isSpaceOrTab)
      guard trimmed.first == UInt8(ascii: character) else { return false }
      rest = trimmed.dropFirst().drop(while: \.isSpaceOrTab)
      return true
    }
    func skipToken() -> Bool {
      let count = rest.count
      rest = rest.drop(while: \.isTokenByte)
      return rest.count < count
    }
    while !rest.isEmpty {
      guard skipWithSpaces(";"), skipToken() else { return false }
      guard skipWithSpaces("="), !skipToken() else { continue }
      guard skip("\"") else { return false }
      while !skip("\"") {
        _ = skip("\\")
        guard rest.popFirst()?.isFieldValueByte == true else { return false }
      }
    }
    return true
  }

  // MARK: Framing

  private mutating func endHead(into events: inout Events) throws {
    size = 0
    let message = try builder.takeHead()
    let head = message.head
    if !isRequest, head.status < 200 {
      guard head.status == 101 else {
        state = .startLine
        return
      }
      guard head.isUpgrade, answered.isUpgrade else {
        throw HTTP1Error("it switches to a protocol that was not asked for")
      }
    } else if !isRequest {
      head.isUpgrade = false
    }
    if message.isLast || head.isUpgrade { keepsAlive = false }
    events.append(.head(head, isHTTP10: message.isHTTP10))
    if head.isUpgrade || answered.isHead || head.status == 204 || head.status == 304 || head.contentLength == 0 {
      endMessage(into: &events)
    } else if message.isChunked {
      state = .chunkSize
    } else if let length = head.contentLength {
      state = .body(remaining: length)
    } else if isRequest {
      endMessage(into: &events)
    } else {
      keepsAlive = false
      state = .bodyUntilClose
    }
  }
}
