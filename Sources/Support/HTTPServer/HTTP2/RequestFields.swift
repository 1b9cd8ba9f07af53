import NIOCore
import NIOHPACK

extension IncomingRequest {
  /// Converts an HTTP/2 request head. It goes through the HTTP/1 parser, so both versions accept the same requests and
  /// interpret them alike.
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
    if path.utf8.contains(0xEF), path.unicodeScalars.contains("\u{FFFD}") {
      throw .malformed("percent-encode the bytes of the path")
    }
    let host = fields.first(name: ":authority") ?? fields.first(name: "host") ?? ""
    var bytes = ByteBufferAllocator().buffer(capacity: 256)
    func write(_ name: String, _ separator: StaticString, _ value: String, end: StaticString = "\r\n") {
      bytes.writeString(name)
      bytes.writeStaticString(separator)
      bytes.writeString(value)
      bytes.writeStaticString(end)
    }
    write(method, " ", path, end: " HTTP/1.1\r\n")
    write("host", ": ", host)
    for (name, value, _) in fields where name.utf8.first != UInt8(ascii: ":") && name != "host" && name != "cookie" {
      write(name, ": ", value)
    }
    // Browsers send a field for each cookie (RFC 9113 section 8.2.3).
    let cookies = fields["cookie"]
    if !cookies.isEmpty { write("cookie", ": ", cookies.joined(separator: "; ")) }
    if hasBody, !fields.contains(name: "content-length") { bytes.writeString("transfer-encoding: chunked\r\n") }
    bytes.writeString("\r\n")
    switch bytes.withUnsafeReadableBytes({ RequestParser.parse($0, limit: limit) }) {
    case .head(let head, bytes.readableBytes): self.init(head: head, bytes: bytes, client: client)
    case .failed(let error): throw error
    case .head, .incomplete: throw .malformed("")
    }
  }
}
