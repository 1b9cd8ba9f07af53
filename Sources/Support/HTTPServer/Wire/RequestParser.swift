import ProconsulSystem

/// Reads the head of an HTTP/1 request (RFC 9112). Strict where leniency lets requests be smuggled: no bare CR,
/// no folded lines, no space before a colon, one body length. As in Consul, a bare LF ends a line (section 2.2).
enum RequestParser {
  static let headerCountMax = 200

  enum Outcome: Equatable {
    /// The head is incomplete; the search can resume at `scanned`.
    case incomplete(scanned: Int)
    case failed(RequestError)
    /// The head fills the first `length` bytes.
    case head(RequestHead, length: Int)
  }

  /// Looks for a head at the start of `bytes`, whose first `scanned` bytes are known not to hold its end.
  static func parse(_ bytes: UnsafeRawBufferPointer, scanned: Int = 0, limit: Int = HTTPLimits().headSize) -> Outcome {
    let skipped = emptyLines(bytes)
    guard let end = endOfHead(bytes, from: max(skipped, scanned - 3)) else {
      if bytes.count > limit { return .failed(.headTooLarge) }
      return .incomplete(scanned: bytes.count)
    }
    if end > limit { return .failed(.headTooLarge) }
    var scanner = HeadScanner(bytes: UnsafeRawBufferPointer(rebasing: bytes[..<end]), place: skipped)
    do throws(RequestError) {
      try scanner.requestLine()
      try scanner.headers()
      try scanner.finish()
      return .head(scanner.head, length: end)
    } catch {
      return .failed(error)
    }
  }

  /// Empty lines before a request line are ignored (RFC 9112 section 2.2).
  private static func emptyLines(_ bytes: UnsafeRawBufferPointer) -> Int {
    var place = 0
    while place < 8, let next = endOfEmptyLine(bytes, at: place) { place = next }
    return place
  }

  @inline(__always)
  fileprivate static func endOfEmptyLine(_ bytes: UnsafeRawBufferPointer, at start: Int) -> Int? {
    let place = start < bytes.count && bytes[start] == 0x0D ? start &+ 1 : start
    return place < bytes.count && bytes[place] == 0x0A ? place &+ 1 : nil
  }

  /// The offset after the first empty line at or after `start`.
  private static func endOfHead(_ bytes: UnsafeRawBufferPointer, from start: Int) -> Int? {
    guard let base = bytes.baseAddress else { return nil }
    var place = max(start, 0)
    while place < bytes.count, let found = Platform.find(0x0A, in: base + place, count: bytes.count - place) {
      place = found - base + 1
      if let end = endOfEmptyLine(bytes, at: place) { return end }
    }
    return nil
  }
}

/// Walks over the bytes of one complete head.
private struct HeadScanner {
  let bytes: UnsafeRawBufferPointer
  var place: Int
  var head = RequestHead()
  private var hosts = 0
  private var contentLength: Int?
  private var transferEncoding = false
  private var closes = false
  private var keepsAlive = false

  init(bytes: UnsafeRawBufferPointer, place: Int) {
    self.bytes = bytes
    self.place = place
  }

  // MARK: request line

  mutating func requestLine() throws(RequestError) {
    let method = try token(until: 0x20)
    head.method = HTTPMethod(method.bytes(in: bytes))
    var target = Span(start: place, count: 0)
    while place < bytes.count, bytes[place] > 0x20, bytes[place] != 0x7F { place &+= 1 }
    target.count = place - target.start
    guard target.count > 0, take(0x20) else { throw .malformed("") }
    try split(target)
    try version()
  }

  /// Origin form, absolute form, or `*` (RFC 9112 section 3.2).
  private mutating func split(_ target: Span) throws(RequestError) {
    var target = target
    let all = target.bytes(in: bytes)
    if all[0] != UInt8(ascii: "/") {
      if all.count == 1, all[0] == UInt8(ascii: "*"), head.method == .options {
        head.path = target
        return
      }
      let start = try startOfPath(inURL: all)
      // A URL without a path asks for `/`, which is borrowed from the `//` in front of its host.
      if start == all.count || all[start] != UInt8(ascii: "/") {
        head.path = Span(start: target.start + (all.firstIndex(of: UInt8(ascii: "/")) ?? 0), count: 1)
        head.hasQuery = start < all.count
        if head.hasQuery { head.query = Span(start: target.start + start + 1, count: all.count - start - 1) }
        return
      }
      target = Span(start: target.start + start, count: target.count - start)
    }
    if let mark = target.bytes(in: bytes).firstIndex(of: UInt8(ascii: "?")) {
      head.hasQuery = true
      head.query = Span(start: target.start + mark + 1, count: target.count - mark - 1)
      target.count = mark
    }
    head.path = target
  }

  /// The offset of what follows the scheme and the host of a URL (RFC 3986 section 3). As in Consul, neither matters.
  private func startOfPath(inURL url: UnsafeRawBufferPointer) throws(RequestError) -> Int {
    func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7A).contains(byte | 0x20) }
    let colon = url.prefix { isLetter($0) || "0123456789+-.".utf8.contains($0) }.count
    guard isLetter(url[0]), url[colon...].starts(with: ":/".utf8) else {
      throw .malformed("the target must be a path or an absolute URL")
    }
    guard url[colon...].starts(with: "://".utf8) else { return colon + 1 }
    return url[(colon + 3)...].firstIndex { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "?") } ?? url.count
  }

  private mutating func version() throws(RequestError) {
    guard bytes.count - place >= 10 else { throw .malformed("") }
    let text = UnsafeRawBufferPointer(rebasing: bytes[place..<place + 8])
    place += 8
    guard text.prefix(5).elementsEqual("HTTP/".utf8), text[6] == UInt8(ascii: "."), takeLineEnd() else {
      throw .malformed("")
    }
    guard text[5] == UInt8(ascii: "1") else { throw .unsupportedVersion }
    switch text[7] {
    case UInt8(ascii: "1"): head.isHTTP10 = false
    case UInt8(ascii: "0"): head.isHTTP10 = true
    default: throw .unsupportedVersion
    }
  }

  // MARK: headers

  mutating func headers() throws(RequestError) {
    head.headersStart = place
    var count = 0
    while RequestParser.endOfEmptyLine(bytes, at: place) == nil {
      count += 1
      if count > RequestParser.headerCountMax { throw .headTooLarge }
      let name = try token(until: UInt8(ascii: ":"))
      let value = try value()
      try meaning(of: name.bytes(in: bytes), value)
    }
  }

  private mutating func value() throws(RequestError) -> Span {
    let start = place
    while place < bytes.count, bytes[place] >= 0x20 || bytes[place] == 0x09, bytes[place] != 0x7F { place &+= 1 }
    let span = Span(start: start, count: place - start)
    guard takeLineEnd() else { throw .malformed("") }
    return span.trimmed(in: bytes)
  }

  /// Interprets the connection and framing headers; handlers look up the others (`RequestHead.header`).
  private mutating func meaning(of name: UnsafeRawBufferPointer, _ span: Span) throws(RequestError) {
    head.nameLengths |= RequestHead.lengthBit(name.count)
    switch name.count {
    case 4: if name.matches("host") { hosts += 1 }
    case 6: if name.matches("expect") { try expect(span) }
    case 10: if name.matches("connection") { connection(span.bytes(in: bytes)) }
    case 14: if name.matches("content-length") { try length(span.bytes(in: bytes)) }
    case 17: if name.matches("transfer-encoding") { try encoding(span.bytes(in: bytes)) }
    default: break
    }
  }

  private mutating func length(_ digits: UnsafeRawBufferPointer) throws(RequestError) {
    guard !digits.isEmpty, digits.count <= 18, digits.allSatisfy({ (0x30...0x39).contains($0) }) else {
      throw .malformed("")
    }
    let value = digits.reduce(0) { $0 &* 10 &+ Int($1 &- 0x30) }
    if let contentLength, contentLength != value { throw .malformed("") }
    contentLength = value
  }

  private mutating func encoding(_ value: UnsafeRawBufferPointer) throws(RequestError) {
    if transferEncoding { throw .malformed("") }
    guard value.matches("chunked") else { throw .unsupportedTransferEncoding }
    transferEncoding = true
  }

  /// A list of expectations. Programs that use libcurl send an empty one to turn off `100-continue`.
  private mutating func expect(_ span: Span) throws(RequestError) {
    let listed = span.bytes(in: bytes).split(separator: UInt8(ascii: ","))
    if listed.isEmpty { return }
    guard listed.contains(where: { UnsafeRawBufferPointer(rebasing: $0).trimmed.matches("100-continue") }) else {
      throw .unsupportedExpectation
    }
    head.expectsContinue = true
  }

  /// A list of tokens.
  private mutating func connection(_ value: UnsafeRawBufferPointer) {
    for part in value.split(separator: UInt8(ascii: ",")) {
      let trimmed = UnsafeRawBufferPointer(rebasing: part).trimmed
      if trimmed.matches("close") { closes = true }
      if trimmed.matches("keep-alive") { keepsAlive = true }
    }
  }

  mutating func finish() throws(RequestError) {
    if !head.isHTTP10, hosts != 1 {
      throw .malformed(hosts == 0 ? "missing required Host header" : "too many Host headers")
    }
    // A request with both lengths is how requests are smuggled past proxies (RFC 9112 section 6.1).
    if transferEncoding {
      if head.isHTTP10 || contentLength != nil { throw .malformed("") }
      head.body = .chunked
    } else if let contentLength, contentLength > 0 {
      head.body = .length(contentLength)
    }
    if head.body == .none || head.isHTTP10 { head.expectsContinue = false }
    head.keepAlive = !closes && (!head.isHTTP10 || keepsAlive)
  }

  // MARK: bytes

  /// A non-empty token (RFC 9110 section 5.6.2), and the byte after it.
  private mutating func token(until end: UInt8) throws(RequestError) -> Span {
    var span = Span(start: place, count: 0)
    while place < bytes.count, bytes[place].isTokenByte { place &+= 1 }
    span.count = place - span.start
    guard span.count > 0, take(end) else { throw .malformed("") }
    return span
  }

  private mutating func take(_ byte: UInt8) -> Bool {
    guard place < bytes.count, bytes[place] == byte else { return false }
    place += 1
    return true
  }

  private mutating func takeLineEnd() -> Bool {
    _ = take(0x0D)
    return take(0x0A)
  }
}

extension UInt8 {
  /// Whether a method or the name of a header may contain it (RFC 9110 section 5.6.2).
  var isTokenByte: Bool {
    switch self {
    case 0x61...0x7A, 0x41...0x5A, 0x30...0x39: true
    case UInt8(ascii: "!"), UInt8(ascii: "#")...UInt8(ascii: "'"), UInt8(ascii: "*"), UInt8(ascii: "+"),
      UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "^")...UInt8(ascii: "`"), UInt8(ascii: "|"), UInt8(ascii: "~"):
      true
    default: false
    }
  }
}

extension UnsafeRawBufferPointer {
  /// Whether these bytes are `word` without regard to case. `word` is lower case.
  func matches(_ word: StaticString) -> Bool {
    guard count == word.utf8CodeUnitCount else { return false }
    for offset in 0..<count {
      let byte = self[offset]
      let lower = (0x41...0x5A).contains(byte) ? byte | 0x20 : byte
      if lower != word.utf8Start[offset] { return false }
    }
    return true
  }

  /// Without spaces and tabs at both ends.
  var trimmed: UnsafeRawBufferPointer {
    var slice = self[...]
    while let first = slice.first, first == 0x20 || first == 0x09 { slice = slice.dropFirst() }
    while let last = slice.last, last == 0x20 || last == 0x09 { slice = slice.dropLast() }
    return UnsafeRawBufferPointer(rebasing: slice)
  }
}
