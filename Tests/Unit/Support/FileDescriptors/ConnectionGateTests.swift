import Logging
import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulFileDescriptors

#if canImport(Glibc)
  import Glibc
#endif

@Suite struct ConnectionGateTests {
  /// The last value of the listener's auto-read option; nil if never set.
  private func accepts(_ channel: EmbeddedChannel) -> Bool? {
    channel.options.last { $0.option is ChannelOptions.Types.AutoReadOption }?.value as? Bool
  }

  private func listener(
    for peers: ConnectionGate.Peers = .clients, _ budget: DescriptorBudget
  ) throws -> EmbeddedChannel {
    let channel = EmbeddedChannel(handler: ConnectionGate(peers, budget: budget))
    try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    return channel
  }

  private func fail(_ channel: EmbeddedChannel, _ code: CInt) {
    channel.pipeline.fireErrorCaught(IOError(errnoCode: code, reason: "accept"))
  }

  @Test(arguments: [EMFILE, ENFILE, ENOBUFS, ENOMEM])
  func failedAcceptPausesTheListener(code: CInt) throws {
    let channel = try listener(DescriptorBudget())
    fail(channel, code)
    #expect(accepts(channel) == false)
    channel.embeddedEventLoop.advanceTime(by: .milliseconds(9))
    #expect(accepts(channel) == false)
    channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
    #expect(accepts(channel) == true)
  }

  @Test func pausesGrowToASecondWhileAttemptsFail() throws {
    let channel = try listener(DescriptorBudget())
    for milliseconds in [10, 20, 40, 80, 160, 320, 640, 1000, 1000] as [Int64] {
      fail(channel, EMFILE)
      channel.embeddedEventLoop.advanceTime(by: .milliseconds(milliseconds - 1))
      #expect(accepts(channel) == false, "\(milliseconds) ms")
      channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
      #expect(accepts(channel) == true, "\(milliseconds) ms")
    }
    // A successful accept resets the pause.
    try channel.writeInbound(EmbeddedChannel() as any Channel)
    fail(channel, EMFILE)
    channel.embeddedEventLoop.advanceTime(by: .milliseconds(10))
    #expect(accepts(channel) == true)
  }

  @Test func reservedDescriptorsAreNotUsedForConnections() throws {
    let budget = DescriptorBudget()
    budget.setReserve(from: 0, own: .max)
    let channel = try listener(budget)
    try channel.writeInbound(EmbeddedChannel() as any Channel)
    #expect(try channel.readInbound(as: (any Channel).self) != nil)
    channel.embeddedEventLoop.advanceTime(by: .seconds(10))
    #expect(accepts(channel) == false)
    budget.setReserve(from: .max, own: .max)
    channel.embeddedEventLoop.advanceTime(by: .seconds(1))
    #expect(accepts(channel) == true)
  }

  @Test func agentsMayUsePartOfTheReserve() throws {
    let budget = DescriptorBudget()
    budget.setReserve(from: 0, own: .max)
    let channel = try listener(for: .agents, budget)
    try channel.writeInbound(EmbeddedChannel() as any Channel)
    #expect(accepts(channel) == nil)
    budget.setReserve(from: 0, own: 0)
    try channel.writeInbound(EmbeddedChannel() as any Channel)
    #expect(accepts(channel) == false)
  }

  @Test func abortedConnectionsDoNotPauseTheListener() throws {
    let channel = try listener(DescriptorBudget())
    fail(channel, ECONNABORTED)
    #expect(accepts(channel) == nil)
    try channel.throwIfErrorCaught()
    fail(channel, EINVAL)
    #expect(throws: IOError.self) { try channel.throwIfErrorCaught() }
  }
}
