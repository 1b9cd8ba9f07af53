import Testing

@testable import ProconsulDataPlane

@Suite struct HTTP1Tests {
  @Test(arguments: [
    "GET / HTTP/1.1\r\n\r\n",
    "GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
    "GET /a#b HTTP/1.1\r\nHost: a\r\n\r\n",
    "CONNECT a:1 HTTP/1.1\r\nHost: a\r\n\r\n",
    "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
  ])
  func `An ambiguous request gets 400 and reaches no instance`(request: String) throws {
    let proxy = try TestProxy(.http1)
    let client = try proxy.connect()
    client.send(request)
    #expect(client.text.hasPrefix("HTTP/1.1 400 ") && client.sawEOF)
    #expect(proxy.dialedPorts.isEmpty)
  }

  @Test func `Pipelined requests are forwarded one at a time, in order`() throws {
    let proxy = try TestProxy(.http1)
    let client = try proxy.connect()
    client.send("GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n")
    try #require(proxy.requests.count == 1)
    proxy.requests[0].respond(204)
    #expect(client.text == "HTTP/1.1 204 No Content\r\n\r\n")
    #expect(proxy.requests.map(\.head?.path) == ["/1", "/2"])
  }

  @Test(arguments: [
    ("GET / HTTP/1.1", "transfer-encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", false),
    ("GET / HTTP/1.0", "connection: close\r\n\r\nok", true),
    ("HEAD / HTTP/1.1", "\r\n", false),
  ])
  func `A response without a length is framed as the request allows`(line: String, rest: String, closes: Bool) throws {
    let proxy = try TestProxy(.http1)
    let client = try proxy.connect()
    client.send(line + "\r\nHost: a\r\n\r\n")
    try #require(proxy.requests.first).respond(body: "ok")
    #expect(client.text == "HTTP/1.1 200 OK\r\n" + rest)
    #expect(client.sawEOF == closes)
  }

  @Test func `The proxy answers Expect itself`() throws {
    let proxy = try TestProxy(.http1)
    let client = try proxy.connect()
    client.send("PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n")
    #expect(client.text == "HTTP/1.1 100 Continue\r\n\r\n")
    #expect(try #require(proxy.requests.first?.head).headers["expect"] == nil)
  }

  @Test func `A WebSocket upgrade turns both connections into a tunnel`() throws {
    let proxy = try TestProxy(.http1)
    proxy.hasRawUpstreams = true
    let client = try proxy.connect()
    client.send("GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    let server = try #require(proxy.rawUpstreams.first)
    server.send("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\nhello")
    client.send("frame")
    #expect(client.text.hasPrefix("HTTP/1.1 101 ") && client.text.hasSuffix("\r\n\r\nhello"))
    #expect(server.text.hasSuffix("\r\n\r\nframe"))
  }

  @Test func `A draining proxy finishes the request in flight, then closes and is no longer ready`() throws {
    let proxy = try TestProxy(.http1)
    let client = try proxy.connect()
    client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(!proxy.worker.drain())
    try #require(proxy.requests.first).respond(204)
    #expect(client.text == "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n")
    client.halfClose()
    #expect(proxy.worker.drain())
    let probe = try proxy.connect(to: TestProxy.adminAddress)
    probe.send("GET /ready HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(probe.text.hasPrefix("HTTP/1.1 503 ") && probe.text.hasSuffix("DRAINING\n"))
  }
}
