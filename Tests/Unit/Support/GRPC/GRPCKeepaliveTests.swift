import NIOCore
import NIOEmbedded
import NIOHTTP2
import Testing

@testable import ProconsulGRPC

@Suite struct GRPCKeepaliveTests {
  /// In seconds.
  struct Case: Sendable {
    var interval: Int64
    var timeout: Int64
    var answers: [Int64]
    var pings: [Int64]
    var closed: Int64
    var pingsOfPeer: [Int64] = []
  }

  @Test(arguments: [
    Case(interval: 30, timeout: 10, answers: [], pings: [30], closed: 40),
    Case(interval: 30, timeout: 10, answers: [31, 70], pings: [30, 61, 100], closed: 110),
    Case(interval: 5, timeout: 20, answers: [6, 29], pings: [5, 11, 34], closed: 54),
    Case(interval: 32, timeout: 10, answers: [], pings: [97], closed: 107, pingsOfPeer: [30, 63, 100]),
  ])
  func aPingFollowsEachAnswerAfterTheIntervalAndSilenceClosesTheConnection(_ expected: Case) throws {
    var settings = GRPCSettings()
    settings.pingInterval = .seconds(expected.interval)
    settings.pingTimeout = .seconds(expected.timeout)
    let channel = EmbeddedChannel(handler: GRPCKeepalive(settings, isServer: false))
    try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 8300)).wait()
    var pings: [Int64] = []
    var second: Int64 = 0
    while channel.isActive, second < 200 {
      second += 1
      channel.embeddedEventLoop.advanceTime(by: .seconds(1))
      if try channel.readOutbound(as: HTTP2Frame.self) != nil { pings.append(second) }
      if expected.pingsOfPeer.contains(second) {
        try channel.writeInbound(HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: false)))
      }
      guard expected.answers.contains(second) else { continue }
      try channel.writeInbound(HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: true)))
    }
    #expect(pings == expected.pings)
    #expect(second == expected.closed)
  }
}
