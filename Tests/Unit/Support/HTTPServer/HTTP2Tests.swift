import Basics
import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2
import Testing

@testable import ProconsulHTTPServer

@Suite struct HTTP2Tests {
  // MARK: requests and responses

  @Test func aWaitingRequestHoldsUpNoOther() throws {
    let connection = try TestHTTP2Connection()
    let waiting = connection.open("GET", "/later")
    let other = connection[connection.open("GET", "/a?b")]
    #expect(other.status == "200" && other.body == "/a?b" && other.hasEnded)
    #expect(connection[waiting].status == nil)
    connection.handler.later?.send(.notFound, text: "") {
      $0.write("X-Consul-Index: 7\r\nConnection: close\r\nNot a name: x\r\n")
    }
    #expect(connection[waiting].fields.map(\.name) == [":status", "x-consul-index", "date", "content-length"])
    #expect(connection[waiting].status == "404" && connection[waiting].hasEnded)
  }

  @Test func aResetOrALostConnectionCancelsTheWork() throws {
    let reset = try TestHTTP2Connection()
    reset.send(.rstStream(.cancel), on: reset.open("GET", "/later"))
    #expect(reset.handler.owner.isCancelled && reset.handler.later?.isOpen == false && reset.isOpen)
    let lost = try TestHTTP2Connection()
    lost.open("GET", "/later")
    lost.server.close(promise: nil)
    #expect(lost.handler.owner.isCancelled)
  }

  @Test(arguments: [("/a", "/a", "2"), ("/parts", "abcde", nil), ("/known", "abcde", "5")])
  func headGetsTheHeadersOfGet(path: String, body: String, length: String?) throws {
    let connection = try TestHTTP2Connection()
    for method in ["GET", "HEAD"] {
      let response = connection[connection.open(method, path)]
      #expect(response.body == (method == "GET" ? body : "") && response.hasEnded && response.reset == nil)
      #expect(response.fields.first(name: "content-length") == length)
    }
  }

  @Test func bodiesArriveWithAndWithoutALength() throws {
    let connection = try TestHTTP2Connection()
    let known = connection.open("PUT", "/a", [("content-length", "4"), ("expect", "100-continue")], ends: false)
    let unknown = connection.open("PUT", "/a", ends: false)
    #expect(connection[known].status == "100")
    for id in [known, unknown] { connection.send("ab", on: id, ends: false) }
    connection.send("cd", on: known)
    connection.send(.headers(.init(headers: ["trailer": "x"], endStream: true)), on: unknown)
    #expect(connection[known].body == "abcd" && connection[unknown].body == "ab")
  }

  @Test(arguments: [[], [("content-length", "11")]])
  func aLargeBodyEndsOnlyItsStream(fields: [(String, String)]) throws {
    let connection = try TestHTTP2Connection()
    let id = connection.open("PUT", "/a", fields, ends: false)
    connection.send("0123456789a", on: id, ends: false)
    #expect(connection[id].status == "413" && connection[id].body == "11" && connection[id].reset == .noError)
    #expect(connection[connection.open("GET", "/a")].status == "200")
  }

  @Test func badRequestsEndOnlyTheirStreams() throws {
    let connection = try TestHTTP2Connection(limits: HTTPLimits(headSize: 4096))
    #expect(connection[connection.open("GET", "/nonsense")].status == "400")
    #expect(connection[connection.open("GET", "/\u{FFFD}")].status == "400")
    #expect(connection[connection.open("GET", "/" + String(repeating: "a", count: 5000))].status == "431")
    #expect(connection[connection.open("GET", "/a", Array(repeating: ("a", "b"), count: 201))].status == "431")
    #expect(connection[connection.open("GET", "/a", [("a", "b\r\nc: d")])].reset == .protocolError)
    #expect(connection[connection.open("GET", "/a", Array(repeating: ("cookie", "a=b"), count: 201))].status == "200")
  }

  @Test(arguments: [0, 126, 127, 128, 255, 16_200, 16_384]) func aHeadOfAnyLengthArrivesWhole(length: Int) throws {
    let connection = try TestHTTP2Connection()
    let id = connection.open("GET", "/later")
    let value = String(repeating: "x", count: length)
    connection.handler.later?.send(.notFound, text: "none") { head in
      head.write("Location", value)
      head.write("X-Second", value)
    }
    #expect(connection[id].status == "404")
    #expect(connection[id].fields.first(name: "location") == value)
    #expect(connection[id].fields.first(name: "x-second") == value)
    #expect(connection[connection.open("GET", "/a")].status == "200")
  }

  // MARK: flow control

  @Test func aCongestedSinkHoldsTheClientBack() throws {
    let connection = try TestHTTP2Connection()
    let sink = connection.handler.sink
    sink.isCongested = true
    sink.isSettled = false
    let id = connection.open("PUT", "/sink", ends: false)
    connection.send("abc", on: id, ends: false)
    #expect(connection[id].granted == 0)
    sink.isCongested = false
    sink.onProgress?()
    #expect(connection[id].granted == HTTP2Limits.streamWindow - HTTP2Limits.initialWindow + 3)
    connection.send("d", on: id)
    #expect(connection[id].status == nil)
    sink.isSettled = true
    sink.onProgress?()
    #expect(connection[id].status == "200" && sink.text == "abcd")
  }

  @Test func aStreamedResponseWaitsForTheWindow() throws {
    let connection = try TestHTTP2Connection()
    let id = connection.open("GET", "/later")
    let response = try #require(connection.handler.later)
    response.begin(.ok)
    var isSent = false
    response.write(ByteBuffer(repeating: 0x61, count: 100_000)).assumeIsolated().whenSuccess { isSent = true }
    #expect(connection[id].body.count == HTTP2Limits.initialWindow && !isSent && !response.isWritable)
    for stream in [id, .rootStream] { connection.send(.windowUpdate(windowSizeIncrement: 50_000), on: stream) }
    #expect(connection[id].body.count == 100_000 && isSent && response.isWritable)
    response.abort()
    #expect(connection[id].reset == .internalError && connection.isOpen)
  }

  @Test func aNegativeWindowResetsAStreamedResponse() throws {
    let connection = try TestHTTP2Connection()
    let id = connection.open("GET", "/later")
    connection.handler.later?.begin(.ok)
    _ = connection.handler.later?.write(ByteBuffer(string: "abc"))
    connection.send(.settings(.settings([HTTP2Setting(parameter: .initialWindowSize, value: 0)])), on: .rootStream)
    connection.handler.later?.end()
    #expect(connection[id].reset == .flowControlError)
  }

  // MARK: limits

  @Test func theConnectionsOfAnAddressShareItsQuota() throws {
    let counts = ClientConnections()
    let first = try TestHTTP2Connection(limits: HTTPLimits(connectionsPerClient: 2), counts: counts)
    let second = try TestHTTP2Connection(limits: HTTPLimits(connectionsPerClient: 2), counts: counts)
    let waiting = (0..<100).map { _ in first.open("GET", "/later") }
    #expect(waiting.allSatisfy { first[$0].status == nil })
    #expect(second[second.open("GET", "/a")].status == "429")
    #expect(second[second.open("GET", "/essential")].status == "200")
    first.send(.rstStream(.cancel), on: waiting[0])
    #expect(second[second.open("GET", "/a")].status == "200")
    #expect(second[second.open("PUT", "/sink", ends: false)].status == "429")
    first.server.close(promise: nil)
    #expect(counts.admit("a", count: 100, limit: 100))
  }

  @Test func unreadResponsesCountTowardsTheQuota() throws {
    let connection = try TestHTTP2Connection(limits: HTTPLimits(connectionsPerClient: 1))
    let resets = (0..<17).map { _ in connection[connection.open("GET", "/large")].reset }
    #expect(resets == Array(repeating: nil, count: 16) + [.enhanceYourCalm])
  }

  @Test func aConnectionOverTheLimitCarriesOneEssentialRequest() throws {
    for (path, status) in [("/essential", "200"), ("/a", "429")] {
      let connection = try TestHTTP2Connection(isSurplus: true)
      #expect(connection[connection.open("GET", path)].status == status)
      #expect(connection.goAway?.last == 1 && !connection.isOpen)
    }
  }

  @Test func aFloodOfResetsEndsTheConnection() throws {
    let connection = try TestHTTP2Connection()
    connection.open("GET", "/a")
    // RST_STREAM with the code CANCEL for stream 1.
    let frame: [UInt8] = [0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8]
    try connection.server.writeInbound(ByteBuffer(bytes: repeatElement(frame, count: 2 * HTTP2Limits.streams).joined()))
    #expect(connection.isOpen)
    try connection.server.writeInbound(ByteBuffer(bytes: frame))
    #expect(connection.goAway?.code == .enhanceYourCalm && !connection.isOpen)
  }

  @Test(arguments: [1, 2, 7, 9, 10, 1000])
  func theAcknowledgementMovesToTheEndOfThePreface(partSize: Int) {
    let acknowledgement = EarlyAcknowledgement.frame
    let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0]
    // A frame whose content looks like an acknowledgement.
    let data = [0, 0, 9, 0, 0, 0, 0, 0, 1] + acknowledgement
    var input = ByteBuffer(bytes: preface + data + acknowledgement + data + acknowledgement)
    var core = EarlyAcknowledgement()
    var output: [UInt8] = []
    while input.readableBytes > 0, let part = input.readSlice(length: min(partSize, input.readableBytes)) {
      output += core.rewrite(part).readableBytesView
    }
    #expect(output == preface + acknowledgement + data + data + acknowledgement && core.isDone)
  }

  /// Requests, resets, windows and a socket that is full at times, in any order.
  @Test(arguments: 0..<20 as Range<UInt64>) func noOrderOfEventsBreaksTheConnectionOrLeaksQuota(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let counts = ClientConnections()
    let connection = try TestHTTP2Connection(counts: counts)
    var ids = [connection.open("GET", "/later")]
    func setWritable(_ isWritable: Bool) {
      connection.server.isWritable = isWritable
      connection.server.pipeline.fireChannelWritabilityChanged()
    }
    for _ in 0..<150 {
      let id = try #require(ids.suffix(5).randomElement(using: &random))
      let path = try #require(["/a", "/later", "/parts", "/large", "/nonsense"].randomElement(using: &random))
      switch Int.random(in: 0..<9, using: &random) {
      case 0, 1: ids.append(connection.open("GET", path))
      case 2: ids.append(connection.open("PUT", path, ends: false))
      case 3: connection.send("abcdef", on: id, ends: .random(using: &random))
      case 4: connection.send(.rstStream(.cancel), on: id)
      case 5:
        for stream in [id, .rootStream] { connection.send(.windowUpdate(windowSizeIncrement: 70_000), on: stream) }
      case 6: connection.handler.later?.send(.ok, text: "late")
      default: setWritable(.random(using: &random))
      }
    }
    setWritable(true)
    #expect(connection[connection.open("HEAD", "/a")].status == "200" && connection.goAway == nil)
    for id in ids { connection.send(.rstStream(.cancel), on: id) }
    #expect(counts.admit("a", limit: 1))
  }

  // MARK: shutdown

  @Test(arguments: [false, true]) func shutdownWaitsOnlyForResponsesInProgress(isWaiting: Bool) throws {
    let connection = try TestHTTP2Connection()
    connection.handler.owner.isWaiting = isWaiting
    let upload = connection.open("PUT", "/a", ends: false)
    let id = connection.open("GET", "/later")
    var isDrained = false
    connection.connections.drain().assumeIsolated().whenSuccess { isDrained = true }
    #expect(connection.goAway?.last == id && connection.goAway?.code == .noError)
    #expect(connection[upload].reset == .refusedStream && isDrained == isWaiting)
    connection.handler.later?.send(.ok, text: "done")
    #expect(isWaiting ? connection[id].reset == .cancel : connection[id].body == "done")
    #expect(!connection.isOpen && isDrained)
  }
}
