import Basics
import Model
import NIOCore
import NIOPosix
import ProconsulTestIsolation
import ProconsulTestSeed
import Testing

@testable import ProconsulGossip

@Suite(.exclusive) struct JoinStormTests {
  private func time(_ milliseconds: Int) -> GossipInstant {
    GossipInstant(nanoseconds: Int64(milliseconds) * 1_000_000)
  }

  private func request(_ number: Int, nodes: Int = 1, isJoin: Bool = true) -> PushPullRequest {
    let address = NodeAddress(IPAddress([127, 62, UInt8(number / 250), UInt8(number % 250)]), 8301)
    let node = RemoteNode(
      name: "n\(number)", address: Bytes(address.ip.bytes), port: address.port, incarnation: 1,
      versions: Bytes(ProtocolVersions.own.bytes))
    let state = PushPull(isJoin: isJoin, nodes: Array(repeating: node, count: nodes), userState: SerfState().encoded)
    return PushPullRequest(stream: StreamID(number), state: state, sender: address)
  }

  @Test func requestsDuringThePauseShareOneEncoding() {
    var queue = PushPullQueue()
    #expect(queue.add(request(0), time(0)) == .answerNow)
    #expect(queue.take().count == 1)
    queue.encoded(from: time(0), to: time(10))
    #expect(queue.add(request(1), time(11)) == .answer(at: time(200)))
    for number in 2...100 { #expect(queue.add(request(number), time(11 + number)) == .wait) }
    #expect(queue.take().map(\.stream) == Array(1...100))
    // A stalled process does not make the next ones wait for long.
    queue.encoded(from: time(200), to: time(5000))
    #expect(queue.add(request(101), time(5000)) == .answer(at: time(5500)))
    #expect(queue.add(request(102), time(5500)) == .answerNow)
  }

  @Test func aLargeRequestDoesNotWait() {
    var queue = PushPullQueue()
    queue.encoded(from: time(0), to: time(10))
    #expect(queue.add(request(1, nodes: 1000), time(11)) == .answerNow)
  }

  @Test func theCoreAnswersManyRequestsWithOneMessageOfEachKind() throws {
    var core = SerfCore(.lan(name: "server", advertised: GossipSimulation.address(1)), seed: 1)
    try core.start(time(0))
    core.requested((0..<500).map { request($0, isJoin: $0 != 7) }, time(1))
    var answers: [(streams: [StreamID], state: PushPull)] = []
    for case .network(.answer(let streams, .pushPull(let state))) in core.drain() { answers.append((streams, state)) }
    #expect(answers.map(\.streams.count) == [499, 1])
    #expect(answers.map(\.state.isJoin) == [true, false])
    #expect(answers.last?.streams == [7])
    #expect(answers.allSatisfy { $0.state.nodes.map(\.name) == ["server"] })
    #expect(core.members.count == 501)
  }

  @Test func theVersionsInUseFollowTheNodes() {
    var nodes = NodeTable()
    var node = Node(name: "old", address: GossipSimulation.address(1), changedAt: time(0))
    let old = ProtocolVersions(bytes: [1, 1, 1, 2, 5, 4])
    node.versions = old
    node.state = .alive
    nodes["old"] = node
    #expect(nodes.versions(ofLivingOnly: true) == [old])
    nodes["old"]?.state = .dead
    #expect(nodes.versions(ofLivingOnly: true) == [])
    #expect(nodes.versions(ofLivingOnly: false) == [old])
    nodes["old"]?.versions = .own
    #expect(nodes.versions(ofLivingOnly: false) == [.own])
    nodes["old"] = nil
    #expect(nodes.versions(ofLivingOnly: false) == [])
    #expect(nodes.count == 0)
  }

  /// All connect before the first one sends its request.
  @Test func hundredsJoinAtOnce() async throws {
    let host = Loopback.address()
    let server = try await TestPool.start("server", at: host) {
      $0.streamTimeout = .seconds(60)
      // The joining nodes exist only as their requests, and must get no packets.
      $0.probeInterval = .hours(10_000)
      $0.gossipInterval = .zero
      $0.pushPullInterval = .zero
    }
    var channels: [any Channel] = []
    for _ in 0..<300 {
      let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      channels.append(try await bootstrap.connect(host: host, port: 8301).get())
    }
    var random = SeededRandom(seed: TestSeed.value)
    for (number, channel) in channels.enumerated() {
      let bytes = try PacketCodec().sealStream(
        StreamMessage.pushPull(request(number).state).encoded, opens: true, using: &random)
      try await channel.writeAndFlush(ByteBuffer(bytes: bytes))
    }
    try await eventually { server.pool.memberCount == 301 }
    for channel in channels { try await channel.closeFuture.get() }
    await server.pool.stop()
  }
}
