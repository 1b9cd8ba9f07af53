import NIOCore
import NIOEmbedded
import NIOHPACK
import NIOHTTP2

@testable import ProconsulHTTPServer

/// An HTTP/2 client and its connection to a `TestHandler`, without a socket. The client grants no window by itself.
final class TestHTTP2Connection {
  /// What has arrived on one stream.
  struct Response {
    var fields = HPACKHeaders()
    var body = ""
    var hasEnded = false
    var reset: HTTP2ErrorCode?
    /// The sum of the increments for the request's body.
    var granted = 0

    var status: String? { fields.first(name: ":status") }
  }

  private final class Client: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    var responses: [HTTP2StreamID: Response] = [:]
    var goAway: (last: HTTP2StreamID, code: HTTP2ErrorCode)?

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      let frame = unwrapInboundIn(data)
      var response = responses[frame.streamID] ?? Response()
      switch frame.payload {
      case .headers(let head):
        response.fields = head.headers
        response.hasEnded = head.endStream
      case .data(let part):
        if case .byteBuffer(let bytes) = part.data { response.body += String(buffer: bytes) }
        response.hasEnded = part.endStream
      case .rstStream(let code): response.reset = code
      case .windowUpdate(let increment): response.granted += increment
      case .goAway(let last, let code, _): goAway = (last, code)
      default: break
      }
      responses[frame.streamID] = response
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
  }

  let handler = TestHandler()
  let loop = EmbeddedEventLoop()
  let connections: LoopConnections
  let server: EmbeddedChannel
  private let client = Client()
  private let near: EmbeddedChannel
  private var nextStream: Int32 = 1

  /// - Parameter counts: the same for all connections of one address.
  init(
    limits: HTTPLimits = HTTPLimits(), timeouts: HTTPTimeouts = HTTPTimeouts(),
    counts: ClientConnections = ClientConnections(), isSurplus: Bool = false
  ) throws {
    connections = LoopConnections(loop: loop, handler: handler, timeouts: timeouts)
    let connection = HTTP2Connection(
      connections, quota: StreamQuota(address: "a", counts: counts) { limits },
      surplus: isSurplus ? SurplusConnection("a", limit: 1, among: ClientConnections()) : nil)
    server = EmbeddedChannel(handlers: connection.handlers, loop: loop)
    let codec = NIOHTTP2Handler(
      mode: .client, initialSettings: [HTTP2Setting(parameter: .maxHeaderListSize, value: 1 << 16)],
      headerBlockValidation: .disabled)
    near = EmbeddedChannel(handlers: [codec, client], loop: loop)
    for channel in [server, near] { try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 443)).wait() }
  }

  deinit {
    for channel in [server, near] { _ = try? channel.finish() }
  }

  @discardableResult
  func open(_ method: String, _ path: String, _ more: [(String, String)] = [], ends: Bool = true) -> HTTP2StreamID {
    let id = HTTP2StreamID(nextStream)
    nextStream += 2
    let fields = HPACKHeaders([(":method", method), (":scheme", "https"), (":authority", "x"), (":path", path)] + more)
    send(.headers(.init(headers: fields, endStream: ends)), on: id)
    return id
  }

  func send(_ text: String, on id: HTTP2StreamID, ends: Bool = true) {
    send(.data(.init(data: .byteBuffer(ByteBuffer(string: text)), endStream: ends)), on: id)
  }

  func send(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID) {
    near.writeAndFlush(HTTP2Frame(streamID: id, payload: payload), promise: nil)
    exchange()
  }

  subscript(id: HTTP2StreamID) -> Response {
    exchange()
    return client.responses[id] ?? Response()
  }

  var goAway: (last: HTTP2StreamID, code: HTTP2ErrorCode)? {
    exchange()
    return client.goAway
  }

  var isOpen: Bool {
    exchange()
    return server.isActive
  }

  /// Carries bytes in both directions until there are none.
  private func exchange() {
    var hasMoved = true
    while hasMoved {
      hasMoved = false
      loop.run()
      for (from, to) in [(near, server), (server, near)] {
        while case .byteBuffer(let bytes)? = try? from.readOutbound(as: IOData.self) {
          hasMoved = true
          if to.isActive { _ = try? to.writeInbound(bytes) }
        }
      }
      loop.run()
    }
  }
}
