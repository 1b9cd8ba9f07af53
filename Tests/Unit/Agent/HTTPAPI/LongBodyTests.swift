import Model
import NIOCore
import NIOEmbedded
import ProconsulSubjectTestSupport
import ProconsulZlib
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes
@testable import ProconsulStore

@Suite("Responses that are too long for one turn of the event loop")
struct LongBodyTests {
  private func fill(_ client: Client, keys: Int, valueSize: Int) {
    for number in 0..<keys {
      var entry = KVEntry()
      entry.key = "key/\(number)"
      entry.value = Bytes([UInt8](repeating: UInt8(number & 0xFF), count: valueSize))
      client.backend.apply(.kvs(KVSRequest(op: .set, entry: entry)))
    }
  }

  /// Lets the loop have all the turns it needs.
  private func finish(_ client: Client) { client.loop.advanceTime(by: .seconds(1)) }

  @Test func otherRequestsAreServedMeanwhile() throws {
    let client = try Client()
    fill(client, keys: 2000, valueSize: 300)
    let other = try Client(beside: client, through: client.gate)
    try client.begin("GET /v1/kv/?recurse")
    #expect(try client.read().isEmpty)
    #expect(try other.call("GET /v1/status/leader").status == 200)
    #expect(try client.read().isEmpty)
    finish(client)
    let answer = try #require(try client.response())
    #expect(answer.status == 200 && answer["Transfer-Encoding"] == nil)
    let list = try Dynamic(json: Array(answer.body.utf8))
    guard case .array(let entries) = list else { return #expect(Bool(false), "no list") }
    #expect(entries.count == 2000)
    #expect(try client.call("GET /v1/status/leader").status == 200)
  }

  /// 40 values of 512 KiB are more than is held until it is whole.
  @Test(arguments: ["HTTP/1.1", "HTTP/1.0"]) func aVeryLongListIsSentWhileItIsEncoded(version: String) throws {
    let client = try Client()
    fill(client, keys: 40, valueSize: 512 << 10)
    try client.write("GET /v1/kv/?recurse \(version)\r\nHost: x\r\n\r\n")
    finish(client)
    let answer = Array(try client.read().utf8)
    let end = try #require(answer.firstRange(of: Array("\r\n\r\n".utf8))).upperBound
    let head = String(decoding: answer[..<end], as: UTF8.self)
    #expect(!head.contains("Content-Length"))
    #expect(head.contains("Transfer-Encoding: chunked\r\n") == (version == "HTTP/1.1"))
    #expect(head.contains("Connection: close\r\n") == (version == "HTTP/1.0"))
    let body = version == "HTTP/1.1" ? try joined(answer[end...]) : Array(answer[end...])
    var whole = JSONWriter()
    whole.array(client.backend.store.current.kvEntries(prefix: "").value) { $1.encodeAnswer(&$0) }
    #expect(body == whole.finish())
  }

  /// The chunks of a body, put together; the last one has to be there.
  private func joined(_ chunks: ArraySlice<UInt8>) throws -> [UInt8] {
    var (rest, body) = (chunks, [UInt8]())
    while true {
      let line = try #require(rest.firstIndex(of: 0x0D))
      let size = try #require(Int(String(decoding: rest[..<line], as: UTF8.self), radix: 16))
      if size == 0 {
        #expect(Array(rest[line...]) == Array("\r\n\r\n".utf8))
        return body
      }
      body += rest[(line + 2)..<(line + 2 + size)]
      rest = rest[(line + 2 + size + 2)...]
    }
  }

  @Test func aClosedConnectionEndsItsResponse() throws {
    let client = try Client()
    fill(client, keys: 2000, valueSize: 300)
    try client.begin("GET /v1/kv/?recurse")
    _ = try client.channel.finish()
    finish(client)
    try client.reconnect()
    #expect(try client.call("GET /v1/status/leader").status == 200)
  }

  @Test func aHalfClosedClientGetsAllOfALongList() throws {
    let client = try Client()
    fill(client, keys: 2000, valueSize: 300)
    try client.begin("GET /v1/kv/?recurse&index=1")
    client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    finish(client)
    let answer = try #require(try client.response())
    #expect(answer.status == 200 && answer.body.hasSuffix("}]"))
    #expect(!client.channel.isActive)
  }

  @Test func listsOfServicesAreSharedAndComplete() throws {
    let client = try Client()
    for number in 0..<1000 {
      var request = RegisterRequest()
      request.node = "node-\(number)"
      request.address = "192.0.2.1"
      var service = NodeService()
      service.id = "web"
      service.service = "web"
      service.tags = ["v1"]
      request.service = service
      client.backend.apply(.register(request))
    }
    let other = try Client(beside: client, through: client.gate)
    for path in ["/v1/health/service/web", "/v1/catalog/service/web?pretty"] {
      try client.begin("GET \(path)")
      try other.begin("GET \(path)")
      finish(client)
      let (first, second) = (try #require(try client.response()), try #require(try other.response()))
      #expect(first.status == 200 && first.body == second.body)
      let list = try Dynamic(json: Array(first.body.utf8))
      guard case .array(let instances) = list else { return #expect(Bool(false), "no list") }
      #expect(instances.count == 1000)
      try client.begin("GET \(path)")
      finish(client)
      #expect(try client.response()?.body == first.body)
    }
  }

  // MARK: parts

  private static let rows = (0..<20_000).map { number in
    var node = Node()
    node.node = "node-\(number)"
    node.address = "{\"[,:\\"
    return Row(node)
  }

  private final class Written {
    var count = 0
  }

  private final class Taken: Sendable {
    let bodies = Mutex<[EncodedBody]>([])
  }

  @Test func aBodyIsEncodedOnceForAllWhoAskMeanwhile() {
    let loop = EmbeddedEventLoop()
    let sharedBodies = SharedBodies()
    let (first, second) = (
      LoopResources(loop: loop, sharedBodies: sharedBodies), LoopResources(loop: loop, sharedBodies: sharedBodies)
    )
    let (written, taken) = (Written(), Taken())
    let format = BodyFormat(view: .records, isPretty: false, acceptsGzip: false)
    func ask(_ resources: LoopResources) -> EncodedBody? {
      let list = ListEncoder(Self.rows) { writer, row in
        written.count += 1
        writer.string(row.value.node)
      }
      return resources.body(format.key(of: Self.rows), format, Self.rows, list) { body in
        taken.bodies.withLock { $0.append(body) }
      }
    }
    #expect(ask(first) == nil && ask(second) == nil && ask(first) == nil)
    loop.advanceTime(by: .seconds(1))
    let bodies = taken.bodies.withLock { $0 }
    #expect(bodies.count == 3 && bodies.allSatisfy { $0 === bodies[0] })
    #expect(ask(second) === bodies[0])
    #expect(written.count == Self.rows.count)
    // An unused body is dropped.
    withExtendedLifetime((first, second)) { loop.advanceTime(by: SharedBodies.sweepInterval * 4) }
    #expect(sharedBodies.isEmpty)
  }

  @Test(arguments: [(false, false), (true, false), (false, true), (true, true)])
  func piecesAddUpToTheWholeBody(isPretty: Bool, compresses: Bool) throws {
    for isObject in [false, true] {
      let write: (inout JSONWriter, Row<Node>) -> Void = { writer, row in
        if isObject { writer.member(row.value.node) }
        row.encodeJSON(&writer)
      }
      let list = ListEncoder(Self.rows, isObject: isObject, write)
      var writer = JSONWriter()
      var body = ByteBuffer()
      let isShort = list.writeNext(&writer)
      #expect(!isShort)
      let encoder = BodyEncoder(list, writer.bytes, to: &body, isPretty: isPretty, compresses: compresses)
      var count = 1
      while !encoder.encodeNext(&writer, to: &body) { count += 1 }
      #expect(count > 10)
      var whole = JSONWriter()
      if isObject { whole.beginObject() } else { whole.beginArray() }
      for row in Self.rows { write(&whole, row) }
      if isObject { whole.endObject() } else { whole.endArray() }
      let expected = isPretty ? prettyJSON(whole.bytes) + [0x0A] : whole.finish()
      let made = Array(body.readableBytesView)
      #expect((compresses ? try inflated(made, size: expected.count) : made) == expected)
    }
  }

  private func inflated(_ bytes: [UInt8], size: Int) throws -> [UInt8] {
    var stream = z_stream()
    #expect(gzip_inflate_init(&stream) == Z_OK)
    defer { inflateEnd(&stream) }
    var (input, output) = (bytes, [UInt8](repeating: 0, count: size + 100))
    let result = input.withUnsafeMutableBufferPointer { source in
      output.withUnsafeMutableBufferPointer { target in
        stream.next_in = source.baseAddress
        stream.avail_in = UInt32(source.count)
        stream.next_out = target.baseAddress
        stream.avail_out = UInt32(target.count)
        return inflate(&stream, Z_FINISH)
      }
    }
    #expect(result == Z_STREAM_END)
    return Array(output.prefix(Int(stream.total_out)))
  }
}
