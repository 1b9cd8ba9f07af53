import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulHTTPServer

@Suite struct ConnectionTests {
  private typealias Wire = TestConnection

  // MARK: requests

  @Test func pipelinedRequestsAreAnsweredInOrder() throws {
    let client = try TestConnection()
    try client.write(Wire.request("PUT /a", body: "1") + Wire.request("GET /b?c") + Wire.request("PUT /d", body: "2"))
    #expect(try client.read() == Wire.response("1") + Wire.response("/b?c") + Wire.response("2"))
  }

  @Test func pipelinedRequestsWaitBehindADeferredResponse() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /later") + Wire.request("GET /b"))
    #expect(try client.read() == "")
    let later = try #require(client.handler.later)
    #expect(later.isOpen)
    later.send(.ok, text: "late")
    #expect(try client.read() == Wire.response("late") + Wire.response("/b"))
    #expect(!later.isOpen)
    later.send(.ok, text: "twice")
    #expect(try client.read() == "")
    #expect(client.channel.isActive && !client.handler.owner.isCancelled)
  }

  @Test func aRequestMayArriveByteByByte() throws {
    let client = try TestConnection()
    for character in Wire.request("PUT /a", body: "value").unicodeScalars { try client.write(String(character)) }
    #expect(try client.read() == Wire.response("value"))
  }

  @Test func chunkedBodiesAreRead() throws {
    let client = try TestConnection()
    try client.write("PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n")
    #expect(try client.read() == "")
    try client.write("2\r\nde\r\n0\r\n\r\n" + Wire.request("GET /b"))
    #expect(try client.read() == Wire.response("abcde") + Wire.response("/b"))
  }

  @Test func aHeadAboveTheLimitIsRefused() throws {
    for (filler, isRefused) in [(200, false), (300, true)] {
      let client = try TestConnection(headLimit: 300)
      try client.write(Wire.request("GET /a", "X-Filler: \(String(repeating: "a", count: filler))\r\n"))
      #expect(
        try client.read()
          == (isRefused ? Wire.refusal("431 Request Header Fields Too Large") : Wire.response("/a")))
    }
    // Also before its end is known.
    let client = try TestConnection(headLimit: 300)
    try client.write("GET /" + String(repeating: "a", count: 300))
    #expect(try client.read() == Wire.refusal("431 Request Header Fields Too Large"))
  }

  @Test func malformedBytesAreAnsweredAndCloseTheConnection() throws {
    let client = try TestConnection()
    try client.write("NONSENSE\r\n\r\n")
    #expect(try client.read() == Wire.refusal("400 Bad Request"))
    #expect(!client.channel.isActive)
  }

  @Test func aHandlerMayRejectARequestAsMalformed() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /nonsense") + Wire.request("GET /a"))
    #expect(try client.read() == Wire.refusal("400 Bad Request"))
    #expect(!client.channel.isActive)
  }

  // MARK: bodies

  @Test func continueIsSentOnlyIfTheBodyIsRead() throws {
    let client = try TestConnection()
    let headers = "Expect: 100-continue\r\nContent-Length: 2\r\n"
    try client.write(Wire.request("PUT /a", headers))
    #expect(try client.read() == "HTTP/1.1 100 Continue\r\n\r\n")
    try client.write("ok")
    #expect(try client.read() == Wire.response("ok"))
    try client.write(Wire.request("GET /a", headers))
    #expect(try client.read() == Wire.response("/a", "200 OK", "Connection: close\r\n"))
  }

  @Test func bodiesThatAreNotReadAreDiscarded() throws {
    let client = try TestConnection()
    let chunked = "GET /b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"
    try client.write(Wire.request("GET /a", body: "abc") + chunked + Wire.request("GET /c"))
    #expect(try client.read() == Wire.response("/a") + Wire.response("/b") + Wire.response("/c"))
  }

  @Test func aBodyWhoseLengthIsAboveTheLimitIsDiscarded() throws {
    let client = try TestConnection()
    try client.write(Wire.request("PUT /a", body: "0123456789") + Wire.request("PUT /a", body: "0123456789a"))
    try client.write(Wire.request("GET /b"))
    let refusal = Wire.response("11", "413 Request Entity Too Large")
    #expect(try client.read() == Wire.response("0123456789") + refusal + Wire.response("/b"))
  }

  @Test func chunksAboveTheLimitCloseTheConnection() throws {
    let client = try TestConnection()
    try client.write(
      "PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nabcdef\r\n6\r\nabcdef\r\n0\r\n\r\n")
    #expect(try client.read() == Wire.response("12", "413 Request Entity Too Large", "Connection: close\r\n"))
    #expect(!client.channel.isActive)
  }

  @Test func aBodyInASinkIsFinishedWhenTheSinkHasStoredIt() throws {
    let client = try TestConnection()
    client.handler.sink.isSettled = false
    try client.write(Wire.request("PUT /sink", body: "a body above the limit for memory"))
    #expect(client.handler.sink.text == "a body above the limit for memory")
    #expect(try client.read() == "")
    client.handler.sink.isSettled = true
    client.handler.sink.onProgress?()
    #expect(try client.read() == Wire.response(""))
  }

  @Test func aSinkThatFailsClosesTheConnection() throws {
    let client = try TestConnection()
    client.handler.sink.failure = "disk full"
    try client.write(Wire.request("PUT /sink", "Content-Length: 9\r\n") + "abc")
    #expect(
      try client.read() == Wire.response("disk full", "500 Internal Server Error", "Connection: close\r\n"))
  }

  // MARK: responses

  @Test(
    arguments: [
      ("HTTP/1.0", "", "close"), ("HTTP/1.1", "", nil), ("HTTP/1.0", "Connection: keep-alive\r\n", "keep-alive"),
      ("HTTP/1.1", "Connection: close\r\n", "close"), ("HTTP/1.1", "Connection: keep-alive\r\n", nil),
    ] as [(String, String, String?)])
  func persistenceFollowsVersionAndHeader(_ version: String, _ wish: String, _ header: String?) throws {
    let client = try TestConnection()
    try client.write("GET /a \(version)\r\nHost: x\r\n\(wish)\r\n")
    let line = header.map { "Connection: \($0)\r\n" } ?? ""
    #expect(try client.read() == Wire.response("/a", "200 OK", line))
    #expect(client.channel.isActive == (header != "close"))
  }

  @Test func partsAreChunksUnlessTheLengthIsKnown() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /parts") + Wire.request("GET /known") + Wire.request("GET /b"))
    let chunks = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
    #expect(try client.read() == chunks + Wire.response("abcde") + Wire.response("/b"))
  }

  @Test func http10ClientsGetPartsWithoutChunks() throws {
    let client = try TestConnection()
    try client.write("GET /parts HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
    #expect(try client.read() == "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nabcde")
    #expect(!client.channel.isActive)
  }

  @Test func headRequestsGetNoBody() throws {
    let client = try TestConnection()
    try client.write(Wire.request("HEAD /a") + Wire.request("HEAD /parts") + Wire.request("GET /b"))
    let heads = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    #expect(try client.read() == heads + Wire.response("/b"))
  }

  @Test func controlCharactersInHeaderValuesBecomeSpaces() {
    var writer = HeadWriter(capacity: 64)
    writer.begin(.notFound)
    writer.write("Location", "/a\r\nSet-Cookie: b\tc")
    writer.end(.known(120), .implied, date: Array("today".utf8))
    let head = String(decoding: writer.bytes, as: UTF8.self)
    #expect(
      head == "HTTP/1.1 404 Not Found\r\nLocation: /a  Set-Cookie: b\tc\r\nDate: today\r\nContent-Length: 120\r\n\r\n")
  }

  // MARK: endings

  @Test func aHalfClosedClientStillGetsAllResponses() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /later") + Wire.request("PUT /a", body: "1"))
    client.endInput()
    #expect(client.channel.isActive)
    client.handler.later?.send(.ok, text: "late")
    #expect(try client.read() == Wire.response("late") + Wire.response("1"))
    #expect(!client.channel.isActive)
  }

  @Test func aHalfClosedClientDoesNotKeepLongLivedResponses() throws {
    let client = try TestConnection()
    client.handler.owner.isLongLived = true
    try client.write(Wire.request("GET /later"))
    #expect(client.channel.isActive)
    client.endInput()
    #expect(!client.channel.isActive && client.handler.owner.isCancelled)
  }

  @Test(arguments: ["", "GET /a HTTP/1.1\r\nHost:", "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc"])
  func aHalfClosedConnectionWithAnIncompleteRequestCloses(_ beginning: String) throws {
    let client = try TestConnection()
    if !beginning.isEmpty { try client.write(beginning) }
    client.endInput()
    #expect(try client.read() == "")
    #expect(!client.channel.isActive)
  }

  @Test func aClosedConnectionCancelsItsDeferredResponse() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /later"))
    _ = try client.channel.finish()
    #expect(client.handler.owner.isCancelled)
    #expect(client.handler.later?.isOpen == false)
  }

  @Test func anIncompleteRequestTimesOutAfterAMinute() throws {
    let client = try TestConnection()
    try client.write("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc")
    client.loop.advanceTime(by: .seconds(50))
    #expect(try client.read() == "")
    try client.write("def")
    client.loop.advanceTime(by: .seconds(50))
    #expect(try client.read() == "")
    client.loop.advanceTime(by: .seconds(50))
    #expect(try client.read() == Wire.refusal("408 Request Timeout"))
  }

  @Test(arguments: [false, true]) func aHeadHasTenSecondsHoweverSteadilyItComes(isSecondRequest: Bool) throws {
    let client = try TestConnection()
    if isSecondRequest {
      try client.write(Wire.request("GET /a"))
      client.loop.advanceTime(by: .seconds(30))
      _ = try client.read()
    }
    try client.write("GET /b HTTP/1.1\r\nHost: ")
    for second in 1...11 {
      #expect(try client.read() == "", "after \(second - 1) s")
      try client.write("x")
      client.loop.advanceTime(by: .seconds(1))
    }
    #expect(try client.read() == Wire.refusal("408 Request Timeout"))
  }

  @Test func aConnectionThatNeverSendsAnythingIsClosed() throws {
    let client = try TestConnection()
    client.loop.advanceTime(by: .seconds(12))
    #expect(!client.channel.isActive)
  }

  @Test func idleConnectionsStayOpen() throws {
    let client = try TestConnection()
    try client.write(Wire.request("GET /a"))
    client.loop.advanceTime(by: .hours(10))
    try client.write(Wire.request("GET /b"))
    #expect(try client.read() == Wire.response("/a") + Wire.response("/b"))
  }

  @Test func drainingWaitsForResponsesThatDependOnNobodyElse() throws {
    for isWaiting in [false, true] {
      let client = try TestConnection()
      client.handler.owner.isWaiting = isWaiting
      try client.write(Wire.request("GET /later"))
      let closed = client.connections.drain()
      client.loop.run()
      #expect(client.channel.isActive == !isWaiting)
      client.handler.later?.send(.ok, text: "late")
      #expect(try client.read() == (isWaiting ? "" : Wire.response("late", "200 OK", "Connection: close\r\n")))
      try closed.wait()
      #expect(!client.channel.isActive)
    }
  }

  @Test func connectionsPerClientAreLimited() {
    let clients = ClientConnections()
    #expect(clients.admit("192.0.2.1", limit: 2) && clients.admit("192.0.2.1", limit: 2))
    #expect(!clients.admit("192.0.2.1", limit: 2) && clients.admit("192.0.2.2", limit: 2))
    #expect(clients.admit("192.0.2.1", limit: 0), "0 means any number")
    clients.release("192.0.2.1")
    clients.release("192.0.2.1")
    #expect(clients.admit("192.0.2.1", limit: 2))
  }
}
