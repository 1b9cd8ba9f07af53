import NIOCore
import NIOPosix
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulHTTPServer

/// Real sockets on this machine, at ports that the system chooses.
@Suite(.exclusive) struct ServerTests {
  /// One loop, so that connections are accepted in the order in which they were made.
  private let group = MultiThreadedEventLoopGroup.singleton.any()

  private func start(_ limits: HTTPLimits = HTTPLimits()) async throws -> HTTPServer.Listening {
    let server = HTTPServer(group: group, limits: { limits }) { _ in TestHandler() }
    return try await server.start([HTTPListener(.tcp(host: "127.0.0.1", port: 0))])
  }

  /// All that comes until the server closes.
  private func ask(_ address: SocketAddress, _ request: String) async throws -> String {
    let received = Received()
    let channel = try await ClientBootstrap(group: group)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Collector(received)) }
      }
      .connect(to: address).get()
    if !request.isEmpty { try await channel.writeAndFlush(ByteBuffer(string: request)) }
    try await channel.closeFuture.get()
    return received.text.withLock { $0 }
  }

  private final class Received: Sendable {
    let text = Mutex("")
  }

  private final class Collector: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let received: Received

    init(_ received: Received) { self.received = received }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      received.text.withLock { $0 += String(buffer: unwrapInboundIn(data)) }
    }
  }

  @Test(.timeLimit(.minutes(1))) func aServerAnswersWhileItListens() async throws {
    let listening = try await start()
    let address = try #require(listening.addresses.first)
    let answer = try await ask(address, TestConnection.request("GET /a", "Connection: close\r\n"))
    #expect(answer.hasPrefix("HTTP/1.1 200 OK\r\n") && answer.hasSuffix("\r\n\r\n/a"))
    await listening.stop()
    await #expect(throws: (any Error).self) { try await ask(address, "") }
  }

  @Test(.timeLimit(.minutes(1))) func aClientWithTooManyConnectionsIsToldSo() async throws {
    let listening = try await start(HTTPLimits(connectionsPerClient: 1))
    let address = try #require(listening.addresses.first)
    let first = try await ClientBootstrap(group: group).connect(to: address).get()
    for request in ["", TestConnection.request("GET /a")] {
      #expect(try await ask(address, request).hasPrefix("HTTP/1.1 429 Too Many Requests\r\n"))
    }
    let essential = try await ask(address, TestConnection.request("GET /essential") + TestConnection.request("GET /a"))
    #expect(essential.contains("Connection: close\r\n") && essential.hasSuffix("\r\n\r\n/essential"))
    try await first.close()
    await listening.stop()
  }

  @Test(.timeLimit(.minutes(1))) func allSocketsAreOpenedOrNone() async throws {
    let listening = try await start()
    let port = try #require(listening.addresses.first?.port)
    let server = HTTPServer(group: group) { _ in TestHandler() }
    let taken = HTTPListenAddress.tcp(host: "127.0.0.1", port: port)
    do {
      _ = try await server.start([HTTPListener(.tcp(host: "127.0.0.1", port: 0)), HTTPListener(taken)])
      Issue.record("two servers have the same address")
    } catch let error as HTTPListenError {
      #expect(error.address == taken && !error.isSecure)
    }
    await listening.stop()
  }
}
