import Basics
package import NIOCore
import NIOHTTP2

/// Handles one incoming call, on the event loop of the connection.
package protocol GRPCCallHandler: AnyObject {
  /// A message from the caller.
  func received(_ message: ByteBuffer)
  /// The caller has finished sending.
  func receivedEnd()
  /// The call is writable again, after `GRPCServerCall.isWritable` was false.
  func becameWritable()
  /// The call ended: it was answered or cancelled, or the connection was lost. Nothing follows.
  func ended()
}

extension GRPCCallHandler {
  package func receivedEnd() {}
  package func becameWritable() {}
  package func ended() {}
}

/// The methods of a server, and the channel handlers for its connections.
package struct GRPCServer: Sendable {
  /// Starts a call and returns its handler, on the event loop of the connection.
  package typealias Method = @Sendable (GRPCRequest, GRPCServerCall) -> any GRPCCallHandler

  let settings: GRPCSettings
  private var methods: [String: Method] = [:]
  private var services: Set<Substring> = []
  /// The status of calls to other services; nil for UNIMPLEMENTED.
  package var refusalOfOthers: GRPCStatus?

  package init(settings: GRPCSettings = GRPCSettings()) { self.settings = settings }

  /// Registers a method. `path` is `/package.Service/Method`.
  package mutating func register(_ path: String, _ method: @escaping Method) {
    precondition(methods[path] == nil, "\(path) is registered twice")
    methods[path] = method
    if let parts = Self.split(path) { services.insert(parts.service) }
  }

  /// Registers a unary method: one request, one response.
  ///
  /// - Parameter answer: must call its last argument once, on any thread.
  package mutating func unary(
    _ path: String,
    _ answer:
      @escaping @Sendable (
        GRPCRequest, ByteBuffer, any EventLoop, @escaping @Sendable (Result<[UInt8], GRPCStatus>) -> Void
      ) -> Void
  ) {
    register(path) { request, call in
      SingleRequest(call) { message in
        answer(request, message, call.loop) { result in
          call.onLoop {
            switch result {
            case .success(let message):
              call.send(ByteBuffer(grpcMessage: message))
              call.finish(.ok)
            case .failure(let status): call.finish(status)
            }
          }
        }
      }
    }
  }

  /// Registers a server-streaming method: one request, a stream of responses.
  ///
  /// - Parameter begin: returns the handler for the rest of the call; nil if it ended the call.
  package mutating func serverStreaming(
    _ path: String, _ begin: @escaping @Sendable (GRPCRequest, ByteBuffer, GRPCServerCall) -> (any GRPCCallHandler)?
  ) {
    register(path) { request, call in SingleRequest(call, begin: { begin(request, $0, call) }) }
  }

  /// The method for a path, or the error status.
  func method(_ path: String) throws(GRPCStatus) -> Method {
    if let method = methods[path] { return method }
    if let refusalOfOthers { throw refusalOfOthers }
    guard let parts = Self.split(path) else {
      throw GRPCStatus(.unimplemented, "malformed method name: \"\(path)\"")
    }
    throw GRPCStatus(
      .unimplemented,
      services.contains(parts.service)
        ? "unknown method \(parts.method) for service \(parts.service)" : "unknown service \(parts.service)")
  }

  private static func split(_ path: String) -> (service: Substring, method: Substring)? {
    guard path.hasPrefix("/"), let slash = path.lastIndex(of: "/"), slash > path.startIndex else { return nil }
    return (path[path.index(after: path.startIndex)..<slash], path[path.index(after: slash)...])
  }

  /// Adds the handlers to a new connection, which starts with the client's HTTP/2 preface. Must be called on its loop.
  package func handlers(on loop: any EventLoop) -> [any ChannelHandler] {
    let keepalive = GRPCKeepalive(settings, isServer: true)
    let shared = NIOLoopBound(keepalive, eventLoop: loop)
    let http2 = NIOHTTP2Handler(
      mode: .server, eventLoop: loop, connectionConfiguration: settings.connection,
      streamConfiguration: settings.stream
    ) { [self] channel in
      channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(GRPCServerCallHandler(self, shared.value))
      }
    }
    return [CompactReads(), http2, keepalive]
  }
}

extension GRPCSettings {
  var connection: NIOHTTP2Handler.ConnectionConfiguration {
    var configuration = NIOHTTP2Handler.ConnectionConfiguration()
    configuration.initialSettings = [
      HTTP2Setting(parameter: .maxConcurrentStreams, value: callsMax),
      HTTP2Setting(parameter: .maxHeaderListSize, value: 64 << 10),
      HTTP2Setting(parameter: .initialWindowSize, value: 256 << 10),
    ]
    configuration.targetWindowSize = 1 << 20
    // Peers measure the connection with a ping per burst of data; a flood is an order of magnitude more. Every connection
    // reserves eight bytes for each frame of this count, so the window is short.
    configuration.controlFrameRateLimit.maximumCount = 2500
    configuration.controlFrameRateLimit.windowLength = .seconds(1)
    return configuration
  }

  var stream: NIOHTTP2Handler.StreamConfiguration {
    var configuration = NIOHTTP2Handler.StreamConfiguration()
    configuration.targetWindowSize = 256 << 10
    configuration.outboundBufferSizeHighWatermark = outboundBytesMax
    configuration.outboundBufferSizeLowWatermark = outboundBytesMax / 2
    // An agent may cancel all of its calls at the same time.
    configuration.streamResetFrameRateLimit.maximumCount = callsMax
    configuration.streamErrorRateLimit.maximumCount = callsMax
    return configuration
  }
}

/// Waits for the single request of a call and forwards everything after it.
private final class SingleRequest: GRPCCallHandler {
  private let call: GRPCServerCall
  private let begin: (ByteBuffer) -> (any GRPCCallHandler)?
  private var hasBegun = false
  private var follower: (any GRPCCallHandler)?

  init(_ call: GRPCServerCall, begin: @escaping (ByteBuffer) -> (any GRPCCallHandler)?) {
    self.call = call
    self.begin = begin
  }

  convenience init(_ call: GRPCServerCall, _ answer: @escaping (ByteBuffer) -> Void) {
    self.init(
      call,
      begin: {
        answer($0)
        return nil
      })
  }

  func received(_ message: ByteBuffer) {
    guard !hasBegun else { return call.finish(GRPCStatus(.internal, "grpc: more than one request")) }
    hasBegun = true
    follower = begin(message)
    if !call.isOpen {
      follower?.ended()
      follower = nil
    }
  }

  func receivedEnd() {
    if !hasBegun { call.finish(GRPCStatus(.internal, "grpc: no request")) }
  }

  func becameWritable() { follower?.becameWritable() }

  func ended() {
    follower?.ended()
    follower = nil
  }
}
