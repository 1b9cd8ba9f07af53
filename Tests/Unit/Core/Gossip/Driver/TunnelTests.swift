import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import ProconsulGossip

@Suite struct TunnelTests {
  /// Connections open when the test says so.
  private final class ManualTunnel: GossipTunnel {
    let attempts = Mutex<[EventLoopPromise<any Channel>]>([])

    func isNeeded(for node: String) -> Bool { true }

    func connect(to node: String, carrying: TunnelTraffic, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
      let promise = loop.makePromise(of: (any Channel).self)
      attempts.withLock { $0.append(promise) }
      return promise.futureResult
    }
  }

  private final class Receiver: Sendable {
    let channel = EmbeddedChannel()
    let packets = Mutex<[[UInt8]]>([])

    init() throws {
      try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 1)).wait()
      try channel.pipeline.syncOperations.addHandlers(
        ByteToMessageHandler(PacketFrameDecoder()),
        IncomingPackets { [weak self, loop = channel.eventLoop] packet, _ in
          self?.packets.withLock { $0.append(Array(packet.readableBytesView)) }
          return loop.makeSucceededVoidFuture()
        })
    }
  }

  @Test func theLatestPacketsWaitForTheConnectionAndArriveWhole() throws {
    let tunnel = ManualTunnel()
    let receiver = try Receiver()
    let channel = EmbeddedChannel()
    let packets = OutgoingPackets(tunnel, on: channel.eventLoop)
    for number in 0..<20 { packets.send([UInt8(number), 0], to: "s1.dc2") { Issue.record($0) } }
    let attempts = tunnel.attempts.withLock { $0 }
    #expect(attempts.count == 1)
    attempts[0].succeed(channel)

    while let frame = try channel.readOutbound(as: ByteBuffer.self) {
      for byte in frame.readableBytesView { try receiver.channel.writeInbound(ByteBuffer(integer: byte)) }
    }
    #expect(receiver.packets.withLock { $0 } == (4..<20).map { [$0, 0] })
    packets.stop()
  }

  @Test func aFailedConnectionIsReportedAndTheNextPacketTriesAgain() {
    let tunnel = ManualTunnel()
    let packets = OutgoingPackets(tunnel, on: EmbeddedEventLoop())
    var failures = 0
    for attempt in 0..<2 {
      packets.send([1], to: "s1.dc2") { _ in failures += 1 }
      tunnel.attempts.withLock { $0[attempt] }.fail(ChannelError.eof)
    }
    #expect(failures == 2)
  }

  @Test func aPacketLargerThanADatagramEndsTheConnection() throws {
    let channel = try Receiver().channel
    try channel.writeInbound(ByteBuffer(integer: UInt32(65537)))
    #expect(!channel.isActive)
  }
}
