import Glibc
import Model
import NIOCore
import NIOHTTP1
import NIOPosix
import ProconsulTestIsolation
import Testing

@testable import ConsulClient

/// Against real sockets on loopback addresses of their own.
@Suite(.exclusive) struct NetworkTests {
  @Test("A request reaches a server and returns its response")
  func roundTrip() async throws {
    let host = Loopback.address()
    let server = try await EchoServer.start(on: .init(ipAddress: host, port: 8500))
    var configuration = ClientConfiguration(
      address: AgentAddress(endpoint: .host(host, port: 8500), pathPrefix: "front"))
    configuration.token = "secret"
    configuration.credentials = .init(user: "u", password: "p")
    let client = try ConsulClient(configuration)
    var request = APIRequest("PUT", "/v1/kv/a b", body: [0, 255, 10])
    request.add("cas", "7")
    let response = try await client.perform(request)
    #expect(
      response.text
        == "PUT /front/v1/kv/a%20b?cas=7 host=\(host):8500 token=secret authorization=Basic dTpw body=3")
    #expect(response.metadata.index == 42)
    let latin = APIRequest("GET", "/v1/kv/" + String(wire: [0x6C, 0xE9]))
    #expect(try await client.perform(latin).text.hasPrefix("GET /front/v1/kv/l%E9 host="))
    var pieces: [UInt8] = []
    for try await piece in try await client.stream(APIRequest("GET", "/v1/snapshot")) { pieces += piece }
    #expect(String(decoding: pieces, as: UTF8.self).hasPrefix("GET /front/v1/snapshot "))
    await client.shutdown()
    try await server.stop()
  }

  @Test("Blocking queries hold up no other request, and end by cancellation or timeout")
  func waiting() async throws {
    let host = Loopback.address()
    let server = try await EchoServer.start(on: .init(ipAddress: host, port: 8500))
    let client = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: "\(host):8500")))
    var never = APIRequest("GET", "/never")
    never.add("index", "1")
    let watches = (1...50).map { _ in Task { [never] in try await client.send(never) } }
    let burst = (1...500).map { number in Task { try await client.perform(APIRequest("PUT", "/\(number)")).text } }
    for (number, task) in zip(1..., burst) { #expect(try await task.value.hasPrefix("PUT /\(number) ")) }
    for watch in watches {
      watch.cancel()
      await #expect(throws: CancellationError.self) { try await watch.value }
    }
    never.timeout = .milliseconds(10)
    let late = await #expect(throws: ClientError.self) { try await client.send(never) }
    #expect(late?.description.hasSuffix("timed out") == true)
    try await server.stop()
  }

  @Test("A body that breaks off is an error, and the next request gets a new connection")
  func cutShort() async throws {
    let host = Loopback.address()
    let server = try await EchoServer.start(on: .init(ipAddress: host, port: 8500))
    let client = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: "\(host):8500")))
    await #expect(throws: ClientError.self) { try await client.send(APIRequest("GET", "/cut")) }
    #expect(try await client.send(APIRequest("PUT", "/")).status == 200)
    var forged = APIRequest("GET", "/")
    forged.token = "a\r\nX-Other: b"
    await #expect(throws: ClientError.self) { try await client.send(forged) }
    try await server.stop()
  }

  @Test("A Unix domain socket is a valid address")
  func unixSocket() async throws {
    let path = "/tmp/consul-client-\(getpid()).sock"
    let server = try await EchoServer.start(on: .init(unixDomainSocketPath: path))
    let client = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: "unix://\(path)")))
    #expect(
      try await client.perform(APIRequest("GET", "/v1/agent/self")).text.hasPrefix("GET /v1/agent/self host=localhost"))
    await client.shutdown()
    try await server.stop()
    unlink(path)
  }

  @Test("A refused connection is reported at once with the system's message")
  func refused() async throws {
    let absent = Loopback.address()
    let client = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: "\(absent):8500")))
    let error = await #expect(throws: ClientError.self) { try await client.kv.get("a") }
    #expect(
      error?.description
        == #"Get "http://\#(absent):8500/v1/kv/a": dial tcp \#(absent):8500: connect: connection refused"#)
    await client.shutdown()
  }

  @Test("A server without TLS is detected")
  func plainServer() async throws {
    let host = Loopback.address()
    let server = try await EchoServer.start(on: .init(ipAddress: host, port: 8500))
    let client = try ConsulClient(ClientConfiguration(address: AgentAddress(parsing: "https://\(host):8500")))
    let error = await #expect(throws: ClientError.self) { try await client.kv.get("a") }
    #expect(error?.description.hasSuffix("http: server gave HTTP response to HTTPS client") == true)
    await client.shutdown()
    try await server.stop()
  }

  @Test("A client released without shutdown closes after its responses have arrived")
  func letGo() async throws {
    let host = Loopback.address()
    let server = try await EchoServer.start(on: .init(ipAddress: host, port: 8500))
    let configuration = ClientConfiguration(address: try AgentAddress(parsing: "\(host):8500"))
    let answer = try await ConsulClient(configuration).perform(APIRequest("GET", "/v1/agent/self"))
    #expect(answer.text.hasPrefix("GET /v1/agent/self "))
    let archive = try await ConsulClient(configuration).stream(APIRequest("GET", "/v1/snapshot"))
    var size = 0
    for try await piece in archive { size += piece.count }
    #expect(size > EchoHandler.archiveSize)
    try await server.stop()
  }
}

/// Answers each request with a line that describes it.
private struct EchoServer {
  let channel: any Channel

  static func start(on address: SocketAddress) async throws -> EchoServer {
    let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.configureHTTPServerPipeline()
          try channel.pipeline.syncOperations.addHandler(EchoHandler())
        }
      }
      .bind(to: address).get()
    return EchoServer(channel: channel)
  }

  func stop() async throws {
    try await channel.close()
  }
}

private final class EchoHandler: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  /// The size of a snapshot after its first line: more than a socket buffer.
  static let archiveSize = 1 << 24

  private var line = ""
  private var bodySize = 0

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      func header(_ name: String) -> String { head.headers.first(name: name) ?? "" }
      line = "\(head.method.rawValue) \(head.uri) host=\(header("Host")) token=\(header("X-Consul-Token"))"
      line += " authorization=\(header("Authorization"))"
      bodySize = 0
    case .body(let part): bodySize += part.readableBytes
    case .end where line.contains("/never"): break
    case .end:
      var text = ByteBuffer(string: "\(line) body=\(bodySize)")
      if line.contains("/v1/snapshot ") { text.writeRepeatingByte(0, count: Self.archiveSize) }
      var head = HTTPResponseHead(version: .http1_1, status: .ok)
      head.headers.add(name: "Content-Length", value: String(text.readableBytes))
      head.headers.add(name: "X-Consul-Index", value: "42")
      context.write(wrapOutboundOut(.head(head)), promise: nil)
      if line.contains("/cut") {
        context.flush()
        return context.close(promise: nil)
      }
      context.write(wrapOutboundOut(.body(.byteBuffer(text))), promise: nil)
      context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }
  }
}
