package import NIOCore

/// A request head, which retains the bytes that it was parsed from.
package struct IncomingRequest: Sendable {
  package let head: RequestHead
  /// The request line and all headers.
  package let bytes: ByteBuffer
  package let client: Client

  /// Who sent the request.
  package struct Client: Sendable, Equatable {
    /// The IP address as text; "" for a Unix socket.
    package let address: String
    package let port: Int?

    package var description: String {
      port.map { address.contains(":") ? "[\(address)]:\($0)" : "\(address):\($0)" } ?? address
    }
  }

  init(head: RequestHead, bytes: ByteBuffer, client: Client) {
    self.head = head
    self.bytes = bytes
    self.client = client
  }

  /// Creates a request without a connection; nil if `text` is not a valid head.
  package init?(_ text: String) {
    let bytes = ByteBuffer(string: text)
    guard case .head(let head, _) = bytes.withUnsafeReadableBytes({ RequestParser.parse($0) }) else { return nil }
    self.init(head: head, bytes: bytes, client: Client(address: "", port: nil))
  }

  package var method: HTTPMethod { head.method }

  /// The path as it was written.
  package var path: String { bytes.withUnsafeReadableBytes { head.path.text(in: $0) } }

  /// Path and query as they were written.
  package var target: String {
    bytes.withUnsafeReadableBytes { memory in
      head.path.text(in: memory) + (head.hasQuery ? "?" + head.query.text(in: memory) : "")
    }
  }

  /// The first value of a header, or nil. `name` is in lower case.
  package func header(_ name: StaticString) -> String? {
    bytes.withUnsafeReadableBytes { memory in head.header(name, in: memory)?.text(in: memory) }
  }

  /// Whether the client accepts gzip (RFC 9110 section 12.5.3).
  package var acceptsGzip: Bool {
    bytes.withUnsafeReadableBytes { memory in
      head.header("accept-encoding", in: memory).map { AcceptEncoding.allowsGzip($0.bytes(in: memory)) } ?? false
    }
  }
}

enum AcceptEncoding {
  /// Whether the list names `gzip` with a weight above 0.
  static func allowsGzip(_ list: UnsafeRawBufferPointer) -> Bool {
    // A fast path for the values that Go's and Python's standard libraries send.
    if list.matches("gzip") { return true }
    if list.matches("identity") { return false }
    for item in list.split(separator: UInt8(ascii: ",")) {
      let parts = item.split(separator: UInt8(ascii: ";"))
      guard let coding = parts.first, UnsafeRawBufferPointer(rebasing: coding).trimmed.matches("gzip") else { continue }
      let weight = parts.dropFirst().lazy
        .map { String(decoding: UnsafeRawBufferPointer(rebasing: $0).trimmed, as: UTF8.self).lowercased() }
        .first { $0.hasPrefix("q=") }
      guard let weight else { return true }
      return (Double(weight.dropFirst(2)) ?? 0) > 0
    }
    return false
  }
}
