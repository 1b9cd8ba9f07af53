import ProconsulSystem

/// A part of a request head, as offsets into its bytes.
package struct Span: Equatable, Sendable {
  package internal(set) var start = 0
  package internal(set) var count = 0

  @inlinable
  package func bytes(in head: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(rebasing: head[start..<start + count])
  }

  package func text(in head: UnsafeRawBufferPointer) -> String { String(decoding: bytes(in: head), as: UTF8.self) }
}

/// A parsed request line and its framing headers (RFC 9112 sections 3 to 6).
package struct RequestHead: Equatable, Sendable {
  package enum Body: Equatable, Sendable {
    case none
    /// More than 0 bytes.
    case length(Int)
    /// Of unknown length.
    case chunked
  }

  package internal(set) var method = HTTPMethod.get
  /// The path as written, without the query.
  package internal(set) var path = Span()
  /// What follows the first `?`; empty without one.
  package internal(set) var query = Span()
  package internal(set) var hasQuery = false
  package internal(set) var body = Body.none
  /// Whether the client uses HTTP/1.0: no chunked coding, and no keep-alive by default.
  var isHTTP10 = false
  /// Whether the connection stays open after the response.
  var keepAlive = true
  /// Whether the client waits for `100 Continue` before it sends the body.
  var expectsContinue = false
  /// Where the line after the request line begins.
  var headersStart = 0
  /// Bit n is set if some header name has n bytes. It speeds up lookups, most of which find nothing.
  var nameLengths: UInt64 = 0

  static func lengthBit(_ count: Int) -> UInt64 { 1 << UInt64(min(count, 63)) }

  /// The first value of a header, without the spaces around it; nil if the request has none.
  ///
  /// - Parameters:
  ///   - name: in lower case.
  ///   - head: the bytes that this was read from.
  package func header(_ name: StaticString, in head: UnsafeRawBufferPointer) -> Span? {
    let length = name.utf8CodeUnitCount
    guard nameLengths & Self.lengthBit(length) != 0, let base = head.baseAddress else { return nil }
    var line = headersStart
    // The parser accepts only lines that have a colon, and a CR only directly before the LF.
    while line + length < head.count, let found = Platform.find(0x0A, in: base + line, count: head.count - line) {
      let feed = found - base
      let end = head[feed - 1] == 0x0D ? feed - 1 : feed
      // The empty line. What follows is the body.
      if end == line { return nil }
      if line + length < end, head[line + length] == UInt8(ascii: ":"),
        UnsafeRawBufferPointer(rebasing: head[line..<line + length]).matches(name)
      {
        return Span(start: line + length + 1, count: end - line - length - 1).trimmed(in: head)
      }
      line = feed + 1
    }
    return nil
  }
}

extension Span {
  /// Without spaces and tabs at both ends.
  func trimmed(in head: UnsafeRawBufferPointer) -> Span {
    var span = self
    while span.count > 0, head[span.start] == 0x20 || head[span.start] == 0x09 {
      span.start += 1
      span.count -= 1
    }
    while span.count > 0, head[span.start + span.count - 1] == 0x20 || head[span.start + span.count - 1] == 0x09 {
      span.count -= 1
    }
    return span
  }
}

/// Why a request could not be parsed.
enum RequestError: Error, Equatable {
  case malformed(String)
  /// The head exceeds the size limit.
  case headTooLarge
  case unsupportedTransferEncoding
  case unsupportedExpectation
  case unsupportedVersion
  /// The rest of the request did not arrive in time.
  case timeout

  var status: HTTPStatus {
    switch self {
    case .malformed: .badRequest
    case .headTooLarge: .headerFieldsTooLarge
    case .unsupportedTransferEncoding: .notImplemented
    case .unsupportedExpectation: .expectationFailed
    case .unsupportedVersion: .versionNotSupported
    case .timeout: .requestTimeout
    }
  }

  /// The body of the response, as Go's server words it.
  var text: String {
    let phrase = "\(status.code) \(status.reason)"
    if case .malformed(let reason) = self, !reason.isEmpty { return "\(phrase): \(reason)" }
    return phrase
  }
}
