import Basics
import NIOCore
import NIOEmbedded
import NIOHTTP1

@testable import ProconsulDataPlane
@testable import ProconsulHTTPServer

/// Our parsers of HTTP/1 find the same requests in the bytes of a connection as NIO's, which is llhttp. They may refuse more.
struct ComparedHTTP1Target: FuzzTarget {
  enum Parser { case api, proxy }

  private struct Request: Equatable {
    var method: String
    /// Nil for an absolute one, which our parsers cut down.
    var target: String?
    var body: [UInt8] = []
  }

  private struct Reading {
    var requests: [Request] = []
    /// Whether the parser has refused the rest, or would close the connection before it.
    var hasStopped = false
  }

  let parser: Parser
  var name: String { parser == .api ? "http-compared" : "proxy-http1-compared" }
  let tokens =
    RequestTarget().tokens + [
      "GET / HTTP/1.1\r\nHost: a\r\n", "1;a=\"b\"\r\n", "\t", "keep-alive", "chunked", "http://a",
    ]

  var corpus: [[UInt8]] {
    let next = "GET /next HTTP/1.1\r\nHost: a\r\n\r\n"
    return [
      "PUT /a?b HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nab" + next, next + "\r\n" + next,
      "POST /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nX: 1\r\n\r\n" + next,
      "GET http://a/b HTTP/1.0\r\nConnection: keep-alive\r\n\r\n" + next,
    ].map { Array($0.utf8) }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let ours = parser == .api ? Self.readAsAPI(input) : Self.readAsProxy(input)
    let (theirs, objection) = Self.readAsNIO(input)
    for (own, other) in zip(ours.requests, theirs.requests) {
      guard own.method == other.method, own.body == other.body, other.target == nil || own.target == other.target else {
        throw BrokenPromise(what: "we read \(own), NIO reads \(other)")
      }
    }
    if ours.requests.count < theirs.requests.count, !ours.hasStopped {
      throw BrokenPromise(what: "we wait for the end of a request that is complete for NIO")
    }
    if ours.requests.count > theirs.requests.count, !theirs.hasStopped,
      !isExcused(ours.requests[theirs.requests.count], objection, in: input)
    {
      throw BrokenPromise(
        what: "we accept a request that NIO does not: \(objection.map { "\($0)" } ?? "it waits for more")")
    }
    return .accepted("\(min(ours.requests.count, 3)) \(ours.hasStopped)")
  }

  /// What NIO refuses although it leaves no doubt about where a request ends.
  private func isExcused(_ request: Request, _ objection: HTTPParserError?, in input: [UInt8]) -> Bool {
    // The API answers these with 405.
    guard Head.isKnown(method: request.method) else { return true }
    return switch objection {
    // Targets may have any visible byte, and the limits differ.
    case .invalidURL, .headerOverflow: true
    // A tab is white space (RFC 9110 section 5.6.3), but for NIO `keep-alive` and a tab is another word.
    case .closedConnection: hasTabInConnection(input)
    default: hasLenientChunkSize(input) || (parser == .api && hasLenientLength(input))
    }
  }

  private func hasTabInConnection(_ input: [UInt8]) -> Bool {
    input.split(separator: 10).contains { line in
      line.contains(9) && String(decoding: line, as: UTF8.self).lowercased().hasPrefix("connection:")
    }
  }

  /// The same length twice (RFC 9110 section 8.6), a tab as white space, or such a field among the trailers, which are skipped.
  private func hasLenientLength(_ input: [UInt8]) -> Bool {
    let lines = input.split(separator: 10).map { String(decoding: $0, as: UTF8.self).lowercased() }
    return lines.split(separator: "\r").contains { block in
      let lengths = block.filter { $0.hasPrefix("content-length:") }
      let framing = lengths + block.filter { $0.hasPrefix("transfer-encoding:") }
      let hasLastChunk = block.contains { $0.hasPrefix("0") }
      return lengths.count > 1 || framing.contains { hasLastChunk || $0.contains("\t") }
    }
  }

  /// RFC 9112 allows white space around extensions, and NIO does not. The API also skips them without reading their grammar.
  private func hasLenientChunkSize(_ input: [UInt8]) -> Bool {
    input.split(separator: 10).contains { line in
      let rest = line.drop { Hexadecimal.value($0) != nil }
      guard rest.count < line.count, let first = rest.first, " \t;".utf8.contains(first) else { return false }
      return parser == .api || rest.contains(32) || rest.contains(9)
    }
  }

  private static func readAsNIO(_ input: [UInt8]) -> (Reading, HTTPParserError?) {
    let channel = EmbeddedChannel(handler: ByteToMessageHandler(HTTPRequestDecoder()))
    defer { _ = try? channel.finish(acceptAlreadyClosed: true) }
    var objection: HTTPParserError?
    do {
      try channel.writeInbound(ByteBuffer(bytes: input))
    } catch {
      objection = error as? HTTPParserError
    }
    var reading = Reading()
    var current = Request(method: "")
    while let part = try? channel.readInbound(as: HTTPServerRequestPart.self) {
      switch part {
      case .head(let head):
        let isComparable = head.uri.hasPrefix("/") && head.uri.utf8.allSatisfy { $0 < 128 }
        current = Request(method: head.method.rawValue, target: isComparable ? head.uri : nil)
        // What follows such a head is no HTTP for NIO, while we decline the upgrade.
        if head.method == .CONNECT || head.headers.contains(name: "upgrade") {
          reading.hasStopped = true
          return (reading, nil)
        }
      case .body(let bytes): current.body += bytes.readableBytesView
      case .end: reading.requests.append(current)
      }
    }
    return (reading, objection)
  }

  private static func readAsProxy(_ input: [UInt8]) -> Reading {
    var parser = HTTP1Parser(isRequest: true, maxHeadSize: Head.sizeMax)
    var events = HTTP1Parser.Events()
    var buffer = ByteBuffer(bytes: input)
    var reading = Reading()
    reading.hasStopped = (try? parser.parse(&buffer, into: &events)) == nil || !parser.keepsAlive
    var current = Request(method: "")
    for event in events {
      switch event {
      case .head(let head, _): current = Request(method: head.method, target: head.target)
      case .body(let bytes): current.body += bytes.readableBytesView
      case .end: reading.requests.append(current)
      }
    }
    return reading
  }

  private static func readAsAPI(_ input: [UInt8]) -> Reading {
    var reading = Reading()
    input.withUnsafeBytes { all in
      var rest = all
      do {
        while !reading.hasStopped, let (request, keepsAlive) = try readRequest(&rest) {
          reading.requests.append(request)
          reading.hasStopped = !keepsAlive
        }
      } catch {
        reading.hasStopped = true
      }
    }
    return reading
  }

  /// Nil if it is incomplete.
  private static func readRequest(_ bytes: inout UnsafeRawBufferPointer) throws -> (Request, keepsAlive: Bool)? {
    let outcome = RequestParser.parse(bytes)
    if case .failed(let error) = outcome { throw error }
    guard case .head(let head, var length) = outcome else { return nil }
    let query = head.hasQuery ? "?" + head.query.text(in: bytes) : ""
    var request = Request(
      method: String(decoding: bytes.drop { $0 < 32 }.prefix { $0 != 32 }, as: UTF8.self),
      target: head.path.text(in: bytes) + query)
    switch head.body {
    case .none: break
    case .length(let count):
      guard bytes.count - length >= count else { return nil }
      request.body = Array(bytes[length...].prefix(count))
      length += count
    case .chunked:
      var decoder = ChunkedDecoder()
      length += try decoder.feed(UnsafeRawBufferPointer(rebasing: bytes[length...])) { request.body += $0 }
      guard decoder.isDone else { return nil }
    }
    bytes = UnsafeRawBufferPointer(rebasing: bytes[length...])
    return (request, head.keepAlive)
  }
}
