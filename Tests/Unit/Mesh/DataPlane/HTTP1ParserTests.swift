import Model
import NIOCore
import Testing

@testable import ProconsulDataPlane

@Suite struct HTTP1ParserTests {
  /// One word for each head, with bodies and trailers, and `$` for each end; or the error. It must not depend on how the bytes are
  /// split.
  private func read(_ text: String, answering method: String? = nil) -> (summary: String, keepsAlive: Bool) {
    let results = [1, 7, .max].map { step -> (summary: String, keepsAlive: Bool) in
      var parser = HTTP1Parser(isRequest: method == nil, maxHeadSize: 1024)
      if let method { parser.expectResponse(to: Head(method, "/", authority: "a")) }
      var events = HTTP1Parser.Events()
      var input = ByteBuffer()
      var rest = Array(text.utf8)[...]
      do {
        while !rest.isEmpty {
          input.writeBytes(rest.prefix(step))
          rest = rest.dropFirst(step)
          try parser.parse(&input, into: &events)
        }
      } catch {
        return (error as? HTTP1Error == .oversized ? "oversized" : "invalid", false)
      }
      parser.inputEnded(into: &events)
      let words = events.map { event in
        switch event {
        case .head(let head, _): "\(method == nil ? head.target : String(head.status))\(head.headers["x"] ?? "") "
        case .body(let bytes): String(buffer: bytes)
        case .end(let trailers): (trailers?["x"] ?? "") + "$"
        }
      }
      return (words.joined(), parser.keepsAlive && input.readableBytes == 0)
    }
    #expect(results.allSatisfy { $0 == results[0] })
    return results[0]
  }

  @Test func `The lines of chunks do not add up to the limit of a head`() {
    let chunks = String(repeating: "1\r\nx\r\n", count: 3000) + "0\r\n\r\n"
    let summary = read("PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks).summary
    #expect(summary == "/ " + String(repeating: "x", count: 3000) + "$")
  }

  @Test(arguments: [
    ("\r\nGET /a HTTP/1.1\r\nHost: a\r\nX: \t1 \r\n\r\nGET http://a?b HTTP/1.1\r\nHost: a\r\n\r\n", "/a1 $/?b $"),
    ("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 02\r\n\r\nokGET /b HTTP/1.0\r\n\r\nGET /c", "/ ok$/b $"),
    (
      "PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: Chunked\r\n\r\n1 ; a = b;c=\";\"\r\no\r\n01\r\nk\r\n0\r\nX: 1\r\n\r\n",
      "/ ok1$"
    ),
    ("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\nGET /b HTTP/1.0\r\n\r\n", "/ $/b $"),
    ("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\nGET /b HTTP/1.0\r\n\r\n", "/ $"),
    ("GET / HTTP/1.1\r\nHost: a\r\nX: " + String(repeating: "a", count: 1024), "oversized"),
    ("GET / HTTP/1.1\r\nHost: a\r\n" + String(repeating: "X:\r\n", count: 256), "oversized"),
  ])
  func `Requests are split where their framing says`(text: String, summary: String) {
    #expect(read(text).summary == summary)
  }

  @Test(arguments: [
    "GET / HTTP/1.1\n", "get / HTTP/1.1\r\n", "GETS / HTTP/1.1\r\n", "GET /\r\n", "GET / HTTP/1.2\r\n",
    "GET / HTTP/2.0\r\n",
    "GET / HTTP/1.1 x\r\n", "GET\t/ HTTP/1.1\r\n", "GET /\r/ HTTP/1.0\r\n\r\n", "GET /\t HTTP/1.0\r\n\r\n",
    "\u{16}\u{3}",
    "PUT / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
  ])
  func `A request line must be exact`(text: String) {
    #expect(read(text).summary == "invalid")
  }

  @Test(
    arguments: [
      "X: a\n", "\n", "X: a\rb\r\n", "X: a\r\r\n", "X: a\r\n b\r\n", "X : a\r\n", ": a\r\n", "X\r\n", "X: \u{7f}\r\n",
      "É: a\r\n",
      "Content-Length: 1\r\nContent-Length: 1\r\n\r\n", "Content-Length: 1,1\r\n\r\n", "Content-Length: -1\r\n\r\n",
      "Content-Length:\r\n\r\n", "Transfer-Encoding: chunked\t\r\n", "Content-Length: 99999999999999999999\r\n\r\n",
      "Transfer-Encoding:\r\n\r\n",
      "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n", "Transfer-Encoding: \u{b}chunked\r\n\r\n",
    ]
      + [
        "1\na", "1\r\na\n", "1\r\nab\r\n", "\r\n", "0x1\r\n", "+1\r\n", "1 \r\n", "1;\ra\r\n", "1;\r\n", "1;a=\"b\r\n",
        "0\r\nContent-Length: 1\r\n\r\n", "10000000000000001\r\n",
        "0\r\n\n",
      ]
      .map { "Transfer-Encoding: chunked\r\n\r\n" + $0 })
  func `The fields and chunks of a request must be exact`(rest: String) {
    #expect(read("PUT / HTTP/1.1\r\nHost: a\r\n" + rest).summary == "invalid")
  }

  @Test(arguments: [
    ("GET", "HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nok", "200 ok$", true),
    ("GET", "HTTP/1.1 103 Hints\r\nX: 1\r\n\r\nHTTP/1.1 304 Same\r\nContent-Length: 2\r\n\r\n", "304 $", true),
    ("GET", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nokay", "200 ok$", false),
    ("HEAD", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "200 $", false),
    ("GET", "HTTP/1.1 200 OK\nContent-Length: 2\n\nok", "200 ok$", false),
    ("GET", "HTTP/1.1 204 OK\r\nX: a\r\n b\r\n\r\n", "204a b $", false),
    ("GET", "HTTP/1.0 200 OK\r\n\r\nok", "200 ok$", false),
    ("GET", "HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n", "invalid", false),
    ("GET", "SSH-2.0", "invalid", false),
  ])
  func `A sloppy response is the last on its connection`(
    method: String, text: String, summary: String, isReusable: Bool
  ) {
    #expect(read(text, answering: method) == (summary, isReusable))
  }

  @Test(
    arguments: [
      [0xe9], [0xc3, 0xa9, 0xc3], [0xf4, 0x8f, 0xbf, 0xbf], [0xf4, 0x80, 0x80, 0x80], [0xed, 0xa0, 0x80, 65],
    ] as [[UInt8]])
  func `Any bytes survive as a string`(bytes: [UInt8]) {
    #expect(String(wire: bytes).wireBytes == bytes)
  }

  @Test func `An invalid response gets 502`() throws {
    let proxy = try TestProxy(.http1)
    proxy.hasRawUpstreams = true
    let client = try proxy.request()
    try #require(proxy.rawUpstreams.first).send("HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n")
    #expect(client.status == 502 && proxy.rawUpstreams[0].sawEOF)
  }

  @Test func `A late body after HEAD does not fail the next request`() throws {
    let proxy = try TestProxy(.http1)
    proxy.hasRawUpstreams = true
    try proxy.request("HEAD")
    try #require(proxy.rawUpstreams.first).send("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n")
    let client = try proxy.request()
    proxy.rawUpstreams[0].send("late")
    try #require(proxy.rawUpstreams.last).send("HTTP/1.1 204 OK\r\n\r\n")
    #expect(client.status == 204 && proxy.rawUpstreams.count == 2)
  }
}
