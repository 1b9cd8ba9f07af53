import NIOCore
import NIOEmbedded
import ProconsulKernel
import Testing
@testable import ProconsulRPC

@Suite struct HandshakeTurnTests {
  private let loop = EmbeddedEventLoop()
  private let turn = TimeAmount.microseconds(20)

  /// Connections that have each sent `hello`.
  private func connect(_ count: Int, began: @escaping (Int) -> Void) throws -> [EmbeddedChannel] {
    let turns = TurnQueue(loop: loop)
    return try (0..<count).map { number in
      let channel = EmbeddedChannel(handler: HandshakeTurn(turns) { began(number) }, loop: loop)
      channel.connect(to: try SocketAddress(ipAddress: "192.0.2.1", port: 8300), promise: nil)
      try channel.writeInbound(ByteBuffer(string: "hello"))
      return channel
    }
  }

  @Test func handshakesBeginOneTurnAfterTheOtherAndLoseNoBytes() throws {
    var begun: [Int] = []
    let last = try connect(3) { begun.append($0) }[2]
    try last.writeInbound(ByteBuffer(string: " again"))
    loop.advanceTime(by: turn)
    #expect(begun == [0, 1])
    #expect(try last.readInbound(as: ByteBuffer.self) == nil)

    loop.advanceTime(by: turn)
    #expect(try last.readInbound() == ByteBuffer(string: "hello again"))
    try last.writeInbound(ByteBuffer(string: "more"))
    #expect(try last.readInbound() == ByteBuffer(string: "more"))
    #expect(begun == [0, 1, 2])
  }

  @Test func aClientThatGivesUpOrSendsTooMuchGetsNoHandshake() throws {
    var begun: [Int] = []
    let channels = try connect(4) { begun.append($0) }
    channels[1].pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    try channels[2].writeInbound(ByteBuffer(repeating: 0, count: 128 << 10))
    for _ in 0..<4 { loop.advanceTime(by: turn) }
    #expect(begun == [0, 3])
    #expect(channels.map(\.isActive) == [true, false, false, true])
  }
}
