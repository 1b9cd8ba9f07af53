import Basics
import Model

/// Makes a head, or trailers, from their lines. Codec fields are validated and become properties of the head.
struct HTTP1HeadBuilder {
  struct Message {
    let head: Head
    let isHTTP10: Bool
    let isChunked: Bool
    /// Whether the connection closes after it.
    let isLast: Bool
  }

  private typealias Bytes = Slice<UnsafeRawBufferPointer>

  private static let fieldCountMax = 256

  private let isRequest: Bool
  private var method = ""
  private var target = ""
  private var status = 0
  private var isHTTP10 = false
  private var fields: [Headers.Field] = []

  init(isRequest: Bool) { self.isRequest = isRequest }

  /// Tells other protocols apart without waiting for the end of a line.
  func mayBeginMessage(_ bytes: UnsafeRawBufferPointer) -> Bool {
    guard let first = bytes.first, first != 13, first != 10 else { return true }
    return isRequest ? first.isASCIIUppercase : zip(bytes, "HTTP/".utf8).allSatisfy { $0 == $1 }
  }

  // MARK: Lines

  mutating func readStartLine(_ line: UnsafeRawBufferPointer) throws {
    var rest = line[...]
    func word() -> Bytes {
      let word = rest.prefix { $0 != 32 }
      rest = rest.dropFirst(word.count).drop { $0 == 32 }
      return word
    }
    if isRequest {
      method = Self.text(word())
      target = Self.text(word())
      guard Head.isKnown(method: method), let version = Self.version(word()), version == 10 || version == 11,
        rest.isEmpty, line.last != 32
      else {
        throw HTTP1Error("the request line is invalid")
      }
      isHTTP10 = version == 10
    } else {
      let version = Self.version(word())
      let digits = word()
      guard let version, digits.count == 3, digits.allSatisfy(\.isASCIIDigit), digits.first != UInt8(ascii: "0") else {
        throw HTTP1Error("the status line is invalid")
      }
      status = digits.reduce(0) { $0 * 10 + Int($1 - 48) }
      isHTTP10 = version != 11
    }
  }

  /// 11 for `HTTP/1.1`.
  private static func version(_ word: Bytes) -> Int? {
    let bytes = UnsafeRawBufferPointer(rebasing: word)
    guard bytes.count == 8, bytes.starts(with: "HTTP/".utf8), bytes[5].isASCIIDigit, bytes[6] == UInt8(ascii: "."),
      bytes[7].isASCIIDigit
    else { return nil }
    return Int(bytes[5] - 48) * 10 + Int(bytes[7] - 48)
  }

  /// - Returns: what is wrong with the line, if it could be read nevertheless.
  mutating func readField(_ line: UnsafeRawBufferPointer) throws -> String? {
    if line.first?.isSpaceOrTab == true {
      let more = Self.text(Self.trimmingEnd(line[...]))
      guard let last = fields.indices.last, more.isFieldValue else { throw HTTP1Error("a folded field is invalid") }
      fields[last].value += fields[last].value.isEmpty ? more.elements(separatedBy: "\n").joined() : more
      return "a field is folded"
    }
    if fields.count >= Self.fieldCountMax { throw HTTP1Error.oversized }
    let rawName = line.prefix(while: \.isTokenByte)
    guard !rawName.isEmpty, rawName.count < line.count, line[rawName.count] == UInt8(ascii: ":") else {
      throw HTTP1Error("the name of a field is invalid")
    }
    let name = String(unsafeUninitializedCapacity: rawName.count) { lower in
      for index in 0..<rawName.count { lower[index] = line[index].isASCIIUppercase ? line[index] | 32 : line[index] }
      return rawName.count
    }
    let rawValue = Self.trimmingEnd(line.dropFirst(rawName.count + 1).drop(while: \.isSpaceOrTab))
    // The grammar allows it, but a load balancer in front might overlook such a field.
    if isRequest, rawValue.endIndex < line.count, line[rawValue.endIndex...].contains(9), Self.framesBody(name) {
      throw HTTP1Error("\(name) ends in a tab")
    }
    if fields.isEmpty { fields.reserveCapacity(12) }
    if Self.isPrintableASCII(rawValue) {
      fields.append((name, String(decoding: UnsafeRawBufferPointer(rebasing: rawValue), as: UTF8.self)))
      return nil
    }
    let value = rawValue.filter { $0 != 13 }
    guard value.allSatisfy(\.isFieldValueByte) else { throw HTTP1Error("the value of \(name) has a control character") }
    fields.append((name, String(wire: value)))
    return value.count < rawValue.count ? "a value has a carriage return" : nil
  }

  private static func framesBody(_ name: String) -> Bool { name == "content-length" || name == "transfer-encoding" }

  /// Without a branch for each byte, so that the compiler can vectorize it.
  private static func isPrintableASCII(_ bytes: Bytes) -> Bool {
    var highest: UInt8 = 0
    for byte in UnsafeRawBufferPointer(rebasing: bytes) { highest = max(highest, byte &- 32) }
    return highest < 95
  }

  private static func trimmingEnd(_ bytes: Bytes) -> Bytes {
    var bytes = bytes
    while bytes.last?.isSpaceOrTab == true { bytes.removeLast() }
    return bytes
  }

  private static func text(_ bytes: Bytes) -> String {
    guard isPrintableASCII(bytes) else { return String(wire: bytes) }
    return String(decoding: UnsafeRawBufferPointer(rebasing: bytes), as: UTF8.self)
  }

  // MARK: Results

  mutating func takeTrailers() throws -> Headers? {
    if fields.isEmpty { return nil }
    if isRequest, fields.contains(where: { Self.framesBody($0.name) }) {
      throw HTTP1Error("a trailer says how long the body is")
    }
    var trailers: Headers = [:]
    trailers.fields = exchange(&fields, with: []).filter { !Headers.isCodecField($0.name) }
    return trailers
  }

  mutating func takeHead() throws -> Message {
    let head = Head(status: status)
    var connectionOptions: [String] = []
    var hostCount = 0
    var isChunked = false
    var isWebSocket = false
    for (name, value) in fields {
      guard Headers.isCodecField(name) else {
        head.headers.add(name, value)
        continue
      }
      switch name {
      case "host":
        head.authority = value
        hostCount += 1
      case "content-length":
        guard head.parseContentLength(value) else { throw HTTP1Error("Content-Length is repeated or not a number") }
      case "connection":
        if value != "keep-alive" { connectionOptions += value.asciiLowercased.elements() }
      case "transfer-encoding":
        guard !isChunked, !(isRequest && isHTTP10), value.asciiLowercased == "chunked" else {
          throw HTTP1Error("Transfer-Encoding is repeated or not chunked")
        }
        isChunked = true
      case "te": head.acceptsTrailers = isRequest && value.elements().contains("trailers")
      case "upgrade": isWebSocket = value.asciiLowercased == "websocket"
      default: break
      }
    }
    fields.removeAll(keepingCapacity: true)
    if isChunked, head.contentLength != nil { throw HTTP1Error("it has both Content-Length and Transfer-Encoding") }
    if !connectionOptions.isEmpty {
      let hopByHop = Set(connectionOptions)
      head.headers.fields.removeAll { hopByHop.contains($0.name) }
    }
    let hasBody = isChunked || (head.contentLength ?? 0) != 0
    head.isUpgrade = isWebSocket && connectionOptions.contains("upgrade") && !hasBody
    if isRequest {
      // From HTTP/1.1 on, the field is required.
      guard hostCount == 1 || (hostCount == 0 && isHTTP10) else { throw HTTP1Error("Host is missing or repeated") }
      try setRequestLine(of: head)
    } else if status == 204 {
      if hasBody { throw HTTP1Error("its status is 204, but it announces a body") }
      head.contentLength = nil
    }
    let isLast = isHTTP10 || connectionOptions.contains("close")
    return Message(head: head, isHTTP10: isHTTP10, isChunked: isChunked, isLast: isLast)
  }

  private func setRequestLine(of head: Head) throws {
    guard head.authority.isAuthority else { throw HTTP1Error("the target or the host is invalid") }
    head.method = method
    head.target = target
    // A target in absolute form overrides the Host header (RFC 9112 section 3.2.2).
    if head.path.utf8.first != UInt8(ascii: "/"), target.isVisible, target.allBytes({ $0 != UInt8(ascii: "#") }),
      target.cut(at: ":").before.allBytes(\.isASCIILetter), let url = WebAddress(target)
    {
      head.authority = url.authority
      head.target = url.target.hasPrefix("/") ? url.target : "/" + url.target
    }
    guard head.isWellFormedRequest else { throw HTTP1Error("the target or the host is invalid") }
  }
}
