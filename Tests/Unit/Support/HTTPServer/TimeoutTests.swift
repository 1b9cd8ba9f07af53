import NIOCore
import NIOEmbedded
import NIOHTTP2
import Testing

@testable import ProconsulHTTPServer

/// `HTTPTimeouts`, in both versions of HTTP.
@Suite struct TimeoutTests {
  /// A client that reads nothing: no write completes.
  private final class Stall: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func flush(context: ChannelHandlerContext) {}
  }

  @Test func aHeadMayTakeAsLongAsConfigured() throws {
    for seconds in [nil, 100] as [UInt64?] {
      let connection = try TestConnection(timeouts: HTTPTimeouts(head: seconds))
      try connection.write("GET /a HT")
      connection.loop.advanceTime(by: .seconds(100))
      #expect(connection.channel.isActive)
      connection.loop.advanceTime(by: .seconds(1))
      #expect(try connection.read().hasPrefix("HTTP/1.1 408") == (seconds != nil))
    }
    let silent = try TestHTTP2Connection(timeouts: HTTPTimeouts(head: 100))
    silent.loop.advanceTime(by: .seconds(99))
    #expect(silent.isOpen)
    silent.loop.advanceTime(by: .seconds(1))
    #expect(!silent.isOpen)
  }

  @Test func aTrickleDoesNotExtendTheTimeForABody() throws {
    let first = try TestConnection(timeouts: HTTPTimeouts(body: 5))
    let second = try TestHTTP2Connection(timeouts: HTTPTimeouts(body: 5))
    try first.write(TestConnection.request("PUT /a", "Content-Length: 10\r\n"))
    let id = second.open("PUT", "/a", ends: false)
    for _ in 0..<3 {
      #expect(try first.read().isEmpty && second[id].status == nil)
      try first.write("a")
      second.send("a", on: id, ends: false)
      for loop in [first.loop, second.loop] { loop.advanceTime(by: .seconds(2)) }
    }
    #expect(try first.read().hasPrefix("HTTP/1.1 408") && second[id].status == "408")
  }

  @Test func aPauseInTheBodyOfAStreamIsLimited() throws {
    let connection = try TestHTTP2Connection()
    let id = connection.open("PUT", "/a", ends: false)
    connection.loop.advanceTime(by: .seconds(50))
    connection.send("a", on: id, ends: false)
    connection.loop.advanceTime(by: .seconds(59))
    #expect(connection[id].status == nil)
    connection.loop.advanceTime(by: .seconds(1))
    #expect(connection[id].status == "408" && connection.isOpen)
  }

  @Test func aResponseThatIsNotReadIsGivenUp() throws {
    let first = try TestConnection(timeouts: HTTPTimeouts(response: 5, idle: 1))
    let second = try TestHTTP2Connection(timeouts: HTTPTimeouts(response: 5, idle: 1))
    try first.channel.pipeline.syncOperations.addHandler(Stall(), position: .first)
    try first.write(TestConnection.request("GET /a"))
    let id = second.open("GET", "/large")
    for loop in [first.loop, second.loop] { loop.advanceTime(by: .seconds(4)) }
    #expect(first.channel.isActive && second.isOpen && second[id].reset == nil)
    for loop in [first.loop, second.loop] { loop.advanceTime(by: .seconds(1)) }
    #expect(!first.channel.isActive && second[id].reset == .cancel)
  }

  @Test(arguments: [false, true]) func onlyIdleConnectionsAreClosed(isEndless: Bool) throws {
    let timeouts = HTTPTimeouts(body: 1, response: 1, idle: 20)
    let first = try TestConnection(timeouts: timeouts)
    let second = try TestHTTP2Connection(timeouts: timeouts)
    try first.write(TestConnection.request("GET /a") + TestConnection.request("GET /later"))
    second.open("GET", "/a")
    let id = second.open("GET", "/later")
    for (handler, loop) in [(first.handler, first.loop), (second.handler, second.loop)] {
      let response = try #require(handler.later)
      handler.owner.isLongLived = true
      if isEndless { response.begin(.ok) }
      loop.advanceTime(by: .seconds(600))
      #expect(response.isOpen)
      if isEndless { response.end() } else { response.send(.ok, text: "") }
      loop.advanceTime(by: .seconds(19))
    }
    #expect(first.channel.isActive && second.isOpen && second[id].hasEnded)
    for loop in [first.loop, second.loop] { loop.advanceTime(by: .seconds(2)) }
    #expect(!first.channel.isActive && !second.isOpen && second.goAway?.code == .noError)
  }
}
