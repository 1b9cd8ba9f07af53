import NIOCore

/// The fields of a response after its status, as a part of an HPACK block.
///
/// `NIOHTTP2Handler` would validate and compress each field as a `String`, which takes a quarter of the time of a
/// request, and it cannot send more than one frame of fields. So the handler gets only the status, and these fields are
/// appended to its frame. They are literals that are not indexed (RFC 7541 section 6.2.2), so the client's table stays
/// the same as that of the handler.
struct ResponseFields {
  private static let endHeadersFlag: UInt8 = 4
  private static let continuationType: UInt8 = 9

  private var block: ByteBuffer

  /// - Parameters:
  ///   - lines: the header lines that a handler has written.
  ///   - length: the length of the body; nil if it is unknown.
  init(lines: UnsafeRawBufferPointer, length: Int?, date: [UInt8]) {
    block = ByteBufferAllocator().buffer(capacity: lines.count + 96)
    var start = 0
    for end in lines.indices where lines[end] == 0x0D || lines[end] == 0x0A {
      if end > start { add(line: UnsafeRawBufferPointer(rebasing: lines[start..<end])) }
      start = end + 1
    }
    date.withUnsafeBytes { add("date", $0) }
    guard let length else { return }
    var digits = String(length)
    digits.withUTF8 { add("content-length", UnsafeRawBufferPointer($0)) }
  }

  private mutating func add(line: UnsafeRawBufferPointer) {
    guard let colon = line.firstIndex(where: { !$0.isTokenByte }), colon > 0, line[colon] == UInt8(ascii: ":") else {
      return
    }
    let name = UnsafeRawBufferPointer(rebasing: line[..<colon])
    if !Self.isReserved(name) {
      block.writeLiteralField(name: name, value: UnsafeRawBufferPointer(rebasing: line[(colon + 1)...]).trimmed)
    }
  }

  /// Headers that HTTP/2 forbids (RFC 9113 section 8.2.2), or that the server writes itself. Operators can configure any.
  private static func isReserved(_ name: UnsafeRawBufferPointer) -> Bool {
    name.matches("connection") || name.matches("keep-alive") || name.matches("proxy-connection")
      || name.matches("transfer-encoding") || name.matches("upgrade") || name.matches("te")
      || name.matches("content-length") || name.matches("date")
  }

  private mutating func add(_ name: StaticString, _ value: UnsafeRawBufferPointer) {
    block.writeLiteralField(
      name: UnsafeRawBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount), value: value)
  }

  /// Writes a HEADERS frame with these fields after its own, and as many CONTINUATION frames as they need (RFC 9113
  /// section 6.10).
  ///
  /// - Parameter frame: a HEADERS frame without padding or priority.
  func write(extending frame: ByteBuffer, to output: inout ByteBuffer) {
    var own = frame
    guard
      let (_, _, headersType, headersFlags, stream) = own.readMultipleIntegers(
        as: (UInt8, UInt16, UInt8, UInt8, UInt32).self)
    else { return }
    var type = headersType
    var flags = headersFlags & ~Self.endHeadersFlag
    var rest = block.readableBytesView
    repeat {
      let fragment = rest.prefix(HTTP2Limits.frameSize - own.readableBytes)
      rest = rest.dropFirst(fragment.count)
      if rest.isEmpty { flags |= Self.endHeadersFlag }
      output.writeMultipleIntegers(UInt8(0), UInt16(own.readableBytes + fragment.count), type, flags, stream)
      output.writeBuffer(&own)
      output.writeImmutableBuffer(ByteBuffer(fragment))
      type = Self.continuationType
      flags = 0
    } while !rest.isEmpty
  }
}
