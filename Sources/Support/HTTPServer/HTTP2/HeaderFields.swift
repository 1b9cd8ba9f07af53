import NIOCore
import NIOHPACK

// Converts between the fields of HTTP/2 and the heads that handlers read and write, which have the form of HTTP/1.

extension IncomingRequest {
  /// The request goes through the same parser as any other, so both versions accept and mean the same.
  ///
  /// - Parameters:
  ///   - fields: validated by `NIOHTTP2Handler`, so they contain no line breaks.
  ///   - hasBody: whether the stream continues after these fields.
  ///   - limit: the maximum bytes of the head.
  init(_ fields: HPACKHeaders, hasBody: Bool, client: Client, limit: Int) throws(RequestError) {
    guard let method = fields.first(name: ":method"), let path = fields.first(name: ":path") else {
      throw .malformed("")
    }
    // Decoding has replaced bytes that are not UTF-8, so the path would name another key.
    if path.unicodeScalars.contains("\u{FFFD}") { throw .malformed("percent-encode the bytes of the path") }
    let host = fields.first(name: ":authority") ?? fields.first(name: "host") ?? ""
    var bytes = ByteBuffer()
    bytes.writeString("\(method) \(path) HTTP/1.1\r\nhost: \(host)\r\n")
    for (name, value, _) in fields where name.utf8.first != UInt8(ascii: ":") && name != "host" && name != "cookie" {
      bytes.writeString("\(name): \(value)\r\n")
    }
    // Browsers send a field for each cookie (RFC 9113 section 8.2.3).
    let cookies = fields["cookie"]
    if !cookies.isEmpty { bytes.writeString("cookie: \(cookies.joined(separator: "; "))\r\n") }
    if hasBody, !fields.contains(name: "content-length") { bytes.writeString("transfer-encoding: chunked\r\n") }
    bytes.writeString("\r\n")
    switch bytes.withUnsafeReadableBytes({ RequestParser.parse($0, limit: limit) }) {
    case .head(let head, bytes.readableBytes): self.init(head: head, bytes: bytes, client: client)
    case .failed(let error): throw error
    case .head, .incomplete: throw .malformed("")
    }
  }
}

extension HPACKHeaders {
  /// Headers that HTTP/2 forbids (RFC 9113 section 8.2.2), or that the server writes itself. Operators can configure any.
  private static let reserved: Set<String> = [
    "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade", "te", "content-length", "date",
  ]

  /// - Parameters:
  ///   - lines: the header lines that a handler has written.
  ///   - length: of the body; nil if it is unknown.
  init(_ status: HTTPStatus, lines: UnsafeRawBufferPointer, length: Int?, date: [UInt8]) {
    self.init()
    add(name: ":status", value: String(status.code))
    for line in lines.split(whereSeparator: { $0 == 0x0D || $0 == 0x0A }) {
      guard let colon = line.firstIndex(of: UInt8(ascii: ":")), colon > line.startIndex,
        line[..<colon].allSatisfy(\.isTokenByte)
      else { continue }
      let name = String(decoding: line[..<colon], as: UTF8.self).lowercased()
      if Self.reserved.contains(name) { continue }
      let value = UnsafeRawBufferPointer(rebasing: line[(colon + 1)...]).trimmed
      add(name: name, value: String(decoding: value, as: UTF8.self))
    }
    add(name: "date", value: String(decoding: date, as: UTF8.self))
    if let length { add(name: "content-length", value: String(length)) }
  }

  /// Whether the encoded fields are certain to fit into one frame. `NIOHTTP2Handler` cannot send more.
  var fitsIntoFrame: Bool {
    // Huffman codes have at most 8 bits for the usual characters, and 30 for any byte (RFC 7541 appendix B).
    func size(_ text: String) -> Int {
      text.utf8.reduce(0) { sum, byte in
        switch byte {
        case 0x20, 0x25, 0x26, 0x2C...0x3B, 0x3D, 0x41...0x5A, 0x5F, 0x61...0x7A: sum + 1
        default: sum + 4
        }
      }
    }
    return reduce(0) { $0 + 16 + size($1.name) + size($1.value) } <= HTTP2Limits.frameSize
  }
}
