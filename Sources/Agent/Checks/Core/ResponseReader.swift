import Basics
import Model
import NIOCore
import ProconsulSystem

/// Reads the response to a check as it arrives, however sloppy it is.
///
/// It accepts what Consul's checks accept, which the twin stage compares. That is safe here and nowhere else: the connection
/// carries one response, and nothing is passed on. Of the head it keeps only what a check acts on.
struct ResponseReader {
  /// In bytes, with all informational responses before it.
  static let headMax = 10 << 20
  /// So many bytes of a line are kept. That suffices to tell whether a field is of interest.
  static let lineMax = 128 << 10

  struct Head: Equatable {
    var status = 0
    var reason = ""
    /// The first `Location`, with bytes outside of ASCII percent-encoded.
    var location: String?
    /// The first `Content-Encoding`.
    var encoding: String?
  }

  enum Event: Equatable {
    case head(Head)
    case body(ByteBuffer)
    /// Also follows a body whose chunks are broken, since the status is known.
    case end
  }

  /// Why there is no head, in the words of Consul's checks.
  struct Fault: Error, Equatable {
    let reason: String

    init(_ reason: String) { self.reason = reason }

    /// Quotes the start of the offending text.
    init(_ reason: String, _ text: some Collection<UInt8>) {
      self.reason = "\(reason) \(String(decoding: text.prefix(200), as: UTF8.self).goQuoted)"
    }
  }

  private enum State {
    case statusLine, fields
    /// A body without a length has `Int.max`.
    case body(remaining: Int)
    case chunkSize
    case chunk(remaining: Int)
    case chunkEnd, ending, ended
  }

  private enum Field { case length, transferEncoding, encoding, location, other }
  private typealias Line = UnsafeRawBufferPointer

  private let answersHEAD: Bool
  private var state = State.statusLine
  /// The start of a line whose end has not arrived.
  private var partial: [UInt8] = []
  private var headSize = 0
  private var head = Head()
  /// The last field, which a folded line may continue, and its value unless it is `other`.
  private var field: Field?
  private var value: [UInt8] = []
  private var length: [UInt8]?
  private var isChunked = false

  init(answersHEAD: Bool) { self.answersHEAD = answersHEAD }

  /// Consumes input up to the next event; nil once it needs more, or has ended. It must not be used after a fault.
  mutating func next(_ input: inout ByteBuffer) throws(Fault) -> Event? {
    while true {
      switch state {
      case .ended: return nil
      case .ending, .body(remaining: 0):
        state = .ended
        return .end
      case .chunk(remaining: 0): state = .chunkEnd
      case _ where input.readableBytes == 0: return nil
      case .body(let remaining):
        state = .body(remaining: remaining - min(remaining, input.readableBytes))
        return input.readSlice(length: min(remaining, input.readableBytes)).map(Event.body)
      case .chunk(let remaining):
        state = .chunk(remaining: remaining - min(remaining, input.readableBytes))
        return input.readSlice(length: min(remaining, input.readableBytes)).map(Event.body)
      case .statusLine, .fields, .chunkSize, .chunkEnd:
        var count = 0
        let endsHead = input.withUnsafeReadableBytes { bytes in
          Result { () throws(Fault) in try readLine(in: bytes, count: &count) }
        }
        input.moveReaderIndex(forwardBy: count)
        if try endsHead.get() { return .head(head) }
      }
    }
  }

  /// The fault if the connection ends now; nil before the first byte and after the head.
  func faultAtEndOfInput() -> Fault? {
    guard isInHead, headSize > 0 else { return nil }
    if case .statusLine = state, !partial.isEmpty, case .failure(let fault) = partial.withUnsafeBytes(Self.statusLine) {
      return fault
    }
    return Fault("unexpected EOF")
  }

  // MARK: Lines

  private var isInHead: Bool {
    switch state {
    case .statusLine, .fields: true
    default: false
    }
  }

  /// Takes the first line of `bytes`, or all of them if it is incomplete, and sets `count` to their number.
  ///
  /// - Returns: whether the head of the final response is complete.
  private mutating func readLine(in bytes: Line, count: inout Int) throws(Fault) -> Bool {
    guard let start = bytes.baseAddress else { return false }
    let end = Platform.find(10, in: start, count: bytes.count).map { $0 - start }
    count = end.map { $0 + 1 } ?? bytes.count
    if isInHead {
      headSize += count
      if headSize > Self.headMax { throw Fault("server response headers exceeded \(Self.headMax) bytes") }
    }
    let piece = Line(start: start, count: min(end ?? count, Self.lineMax - partial.count))
    if end != nil, partial.isEmpty { return try take(piece) }
    partial += piece
    if end == nil { return false }
    let line = partial
    partial = []
    return try line.withUnsafeBytes { line in Result { () throws(Fault) in try take(line) } }.get()
  }

  private mutating func take(_ raw: Line) throws(Fault) -> Bool {
    let line = raw.last == 13 ? Line(rebasing: raw.dropLast()) : raw
    switch state {
    case .statusLine where line.isEmpty: break
    case .statusLine:
      head = try Self.statusLine(line).get()
      state = .fields
    case .fields where line.isEmpty: return try endHead()
    case .fields: try readField(line)
    case .chunkSize:
      let digits = line.prefix { $0 != UInt8(ascii: ";") }.trimmed
      let size = Int(String(decoding: digits, as: UTF8.self), radix: 16) ?? 0
      // Nothing waits for the trailers.
      state = size > 0 ? .chunk(remaining: size) : .ending
    case .chunkEnd: state = line.isEmpty ? .chunkSize : .ending
    case .body, .chunk, .ending, .ended: break
    }
    return false
  }

  // MARK: The head

  private static func statusLine(_ line: Line) -> Result<Head, Fault> {
    guard let space = line.firstIndex(of: 32) else { return .failure(Fault("malformed HTTP response", line)) }
    let rest = line[space...].drop { $0 == 32 }
    let code = rest.prefix { $0 != 32 }
    guard code.count == 3, let status = code.decimal else { return .failure(Fault("malformed HTTP status code", code)) }
    let version = line[..<space]
    guard version.starts(with: "HTTP/".utf8), let dot = version.firstIndex(of: UInt8(ascii: ".")),
      version[5..<dot].decimal != nil, version[(dot + 1)...].decimal != nil
    else { return .failure(Fault("malformed HTTP version", version)) }
    return .success(Head(status: status, reason: String(decoding: rest.dropFirst(4), as: UTF8.self)))
  }

  private mutating func readField(_ line: Line) throws(Fault) {
    var rest = line[...]
    if line[0] == 32 || line[0] == 9 {
      guard field != nil else { throw Fault("malformed MIME header initial line:", line) }
    } else {
      guard let colon = line.firstIndex(of: UInt8(ascii: ":")) else {
        throw Fault("malformed MIME header: missing colon:", line)
      }
      try endField()
      field = Self.field(named: line[..<colon])
      rest = line[(colon + 1)...]
    }
    if field == .other { return }
    // A line that was cut has at least this size.
    guard value.count + line.count < Self.lineMax - 1 else { throw Fault("response header too long:", line) }
    rest = rest.trimmed
    if !value.isEmpty, !rest.isEmpty { value.append(32) }
    value += rest
  }

  private static func field(named name: Slice<Line>) -> Field {
    switch name.count {
    case 14 where name.isSpelled("content-length"): .length
    case 17 where name.isSpelled("transfer-encoding"): .transferEncoding
    case 16 where name.isSpelled("content-encoding"): .encoding
    case 8 where name.isSpelled("location"): .location
    default: .other
    }
  }

  private mutating func endField() throws(Fault) {
    switch field.take() {
    case nil, .other: return
    case .length:
      if let length, length != value {
        throw Fault("multiple Content-Length headers that differ:", length + [44, 32] + value)
      }
      length = value
    case .transferEncoding:
      isChunked = value.split(separator: UInt8(ascii: ",")).last?.trimmed.isSpelled("chunked") == true
    case .encoding: head.encoding = head.encoding ?? String(decoding: value, as: UTF8.self)
    case .location: head.location = head.location ?? PercentEncoding.encode(value) { $0 < 0x80 }
    }
    value = []
  }

  private mutating func endHead() throws(Fault) -> Bool {
    try endField()
    if (100...199).contains(head.status), head.status != 101 {
      state = .statusLine
      length = nil
      isChunked = false
      return false
    }
    if answersHEAD || head.status == 101 || head.status == 204 || head.status == 304 {
      state = .ending
    } else if isChunked {
      state = .chunkSize
    } else if let length, !length.isEmpty {
      guard let size = length.decimal else { throw Fault("bad Content-Length", length) }
      state = .body(remaining: size)
    } else {
      state = .body(remaining: .max)
    }
    return true
  }
}

extension BidirectionalCollection<UInt8> {
  /// Without spaces, tabs and carriage returns at both ends.
  fileprivate var trimmed: SubSequence {
    func isBlank(_ byte: UInt8) -> Bool { byte == 32 || byte == 9 || byte == 13 }
    var rest = drop(while: isBlank)
    while let last = rest.last, isBlank(last) { rest.removeLast() }
    return rest
  }

  /// The number that the bytes spell; nil unless they are all digits and it fits.
  fileprivate var decimal: Int? {
    var number = 0
    for byte in self {
      guard (48...57).contains(byte), number < Int.max / 10 else { return nil }
      number = number * 10 + Int(byte - 48)
    }
    return isEmpty ? nil : number
  }

  /// Compares with a word in lower case, whatever the case of the bytes.
  fileprivate func isSpelled(_ word: String) -> Bool {
    elementsEqual(word.utf8) { ((65...90).contains($0) ? $0 | 0x20 : $0) == $1 }
  }
}
