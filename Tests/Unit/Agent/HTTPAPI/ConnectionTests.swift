import Basics
import Model
import NIOCore
import NIOEmbedded
import ProconsulZlib
import Synchronization
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulHTTPServer
@testable import ProconsulRoutes

@Suite struct ConnectionTests {
  @Test func pipelinedRequestsWaitBehindABlockingQuery() throws {
    let client = try Client()
    try client.call("PUT /v1/kv/a", body: "x")
    try client.write(
      Client.text("GET", "/v1/kv/a?raw&index=11&wait=10s") + Client.text("GET", "/v1/status/leader"))
    #expect(try client.response() == nil)
    client.loop.advanceTime(by: .seconds(10))
    #expect(try client.response()?.body == "x")
    #expect(try client.response()?.body == "\"127.0.0.1:8300\"")
  }

  @Test func aHeadAboveTheConfiguredLimitIsRefused() throws {
    let client = try Client { $0.headLimit = 300 }
    #expect(try client.call("GET /v1/status/leader", ["X-Filler": String(repeating: "a", count: 200)]).status == 200)
    #expect(try client.call("GET /v1/status/leader", ["X-Filler": String(repeating: "a", count: 300)]).status == 431)
  }

  @Test func aBodyAboveTheLimitIsRefusedAndDiscarded() throws {
    let client = try Client { $0.kvValueLimit = 10 }
    #expect(try client.call("PUT /v1/kv/ten", body: "0123456789").body == "true")
    try client.write(Client.text("PUT", "/v1/kv/eleven", body: "0123456789a") + Client.text("GET", "/v1/kv/?keys"))
    let refusal = try #require(try client.response())
    #expect(refusal.status == 413)
    #expect(
      refusal.body
        == "Request body(11 bytes) too large, max size: 10 bytes."
        + MatchedPhrase.Recorded.bodyLimitHint(option: "kv_max_value_size")
    )
    #expect(try client.response()?.body == "[\"ten\"]")
  }

  @Test func http10ClientsGetStreamsWithoutChunks() throws {
    let client = try Client()
    client.backend.archive.withLock { $0 = [Array("abc".utf8), Array("de".utf8)] }
    try client.write("GET /v1/snapshot HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
    client.loop.run()
    let answer = try client.read()
    #expect(answer.contains("Connection: close\r\n") && !answer.contains("Transfer-Encoding"))
    #expect(answer.hasSuffix("\r\n\r\nabcde"))
    #expect(!client.channel.isActive)
  }

  // MARK: half-closed connections

  private func endInput(_ client: Client) {
    client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    client.loop.run()
  }

  @Test func aHalfClosedClientStillGetsAllResponses() throws {
    let client = try Client()
    client.backend.archive.withLock { $0 = [Array("abc".utf8), Array("de".utf8)] }
    let requests = Client.text("GET", "/v1/snapshot") + Client.text("PUT", "/v1/kv/a", body: "1")
    // The loop has not run yet: the archive is under way, and the other request waits behind it.
    try client.channel.writeInbound(ByteBuffer(string: requests))
    endInput(client)
    let answers = try client.read()
    #expect(answers.contains("\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\nHTTP/1.1 200 OK\r\n"))
    #expect(answers.hasSuffix("\r\n\r\ntrue"))
    #expect(!client.channel.isActive)
  }

  @Test(arguments: ["/v1/kv/a?index=1&wait=5m", "/v1/agent/monitor", "/v1/event/list?index=1"])
  func aHalfClosedClientDoesNotKeepBlockingQueriesAndStreams(_ path: String) throws {
    let client = try Client()
    try client.begin("GET \(path)")
    #expect(client.channel.isActive)
    endInput(client)
    #expect(!client.channel.isActive)
    #expect(client.backend.waiting == 0)
  }

  @Test func aClosedConnectionCancelsItsQuery() throws {
    let client = try Client()
    try client.begin("GET /v1/kv/a?index=1&wait=5m")
    #expect(client.backend.waiting == 1)
    _ = try client.channel.finish()
    #expect(client.backend.waiting == 0)
  }

  @Test func drainingCancelsBlockingQueries() throws {
    let client = try Client()
    try client.begin("GET /v1/kv/a?index=1&wait=5m")
    let closed = client.connections.drain()
    client.loop.run()
    try closed.wait()
    #expect(!client.channel.isActive)
    #expect(client.backend.waiting == 0)
  }

  @Test func largeResponsesAreCompressedForClientsThatAcceptIt() throws {
    let value = String(repeating: "consul ", count: 1000)
    let packed = try #require(Array(value.utf8).withUnsafeBytes { Gzip.compress($0) })
    #expect(packed.count < value.utf8.count / 4)
    #expect(try inflate(packed) == value)
    let client = try Client()
    try client.call("PUT /v1/kv/big", body: value)
    try client.call("PUT /v1/kv/small", body: "x")
    for (key, accept, isPacked) in [("big", "gzip", true), ("big", "gzip;q=0", false), ("small", "gzip", false)] {
      try client.begin("GET /v1/kv/\(key)?raw", ["Accept-Encoding": accept])
      var head = ""
      while let buffer = try client.channel.readOutbound(as: ByteBuffer.self) { head += String(buffer: buffer) }
      #expect(head.contains("Content-Encoding: gzip\r\n") == isPacked)
    }
  }

  private func inflate(_ bytes: [UInt8]) throws -> String {
    var stream = z_stream()
    #expect(gzip_inflate_init(&stream) == Z_OK)
    defer { inflateEnd(&stream) }
    var input = bytes
    var output = [UInt8](repeating: 0, count: 100_000)
    let result = input.withUnsafeMutableBufferPointer { source in
      output.withUnsafeMutableBufferPointer { target in
        stream.next_in = source.baseAddress
        stream.avail_in = UInt32(source.count)
        stream.next_out = target.baseAddress
        stream.avail_out = UInt32(target.count)
        return ProconsulZlib.inflate(&stream, Z_FINISH)
      }
    }
    #expect(result == Z_STREAM_END)
    return String(decoding: output.prefix(Int(stream.total_out)), as: UTF8.self)
  }

  @Test func theLogIsStreamedUntilTheClientCloses() throws {
    let client = try Client()
    try client.begin("GET /v1/agent/monitor?loglevel=debug")
    #expect(try client.read().contains("Transfer-Encoding: chunked\r\n"))
    client.control.log("first line")
    client.loop.run()
    #expect(try client.read() == "b\r\nfirst line\n\r\n")
    _ = try client.channel.finish()
    #expect(client.control.cancelledSubscriptions == 1)
    #expect(
      try Client().call("GET /v1/agent/monitor?loglevel=nonsense").body
        == "Unknown log level \"nonsense\"; use trace, debug, info, warn or error")
  }

  @Test(arguments: 0..<8)
  func randomBytesNeverCrashAConnection(_ round: UInt64) throws {
    var random = SeededRandom(seed: 0xBAD5EED + round)
    let client = try Client()
    let requests = [
      Client.text("GET", "/v1/kv/a?index=1&wait=1ms&pretty"), Client.text("PUT", "/v1/kv/a?cas=1", body: "x"),
      Client.text("PUT", "/v1/catalog/register", body: "{\"Node\":\"n\",\"Address\":\"1.2.3.4\"}"),
      "PUT /v1/txn HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n[1]\r\n0\r\n\r\n",
    ].map { Array($0.utf8) }
    for _ in 0..<300 {
      var bytes = requests.randomElement(using: &random) ?? []
      for _ in 0..<Int.random(in: 0...6, using: &random) {
        let place = Int.random(in: 0..<bytes.count, using: &random)
        bytes[place] = UInt8.random(in: 0...255, using: &random)
      }
      let cut = Int.random(in: 0...bytes.count, using: &random)
      try client.write(Array(bytes[..<cut]))
      try client.write(Array(bytes[cut...]))
      client.loop.advanceTime(by: .milliseconds(2))
      for line in try client.read().split(separator: "\r\n") where line.hasPrefix("HTTP/1.1 ") {
        #expect(Int(line.dropFirst(9).prefix(3)) ?? 0 >= 100, "seed \(round)")
      }
      if Bool.random(using: &random) { try client.reconnect() }
    }
  }
}
