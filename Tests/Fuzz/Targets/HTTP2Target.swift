import NIOCore
import NIOEmbedded

@testable import ProconsulHTTPServer

/// Whatever frames a client sends to the API's server, its requests cost nothing once the connection is closed.
struct HTTP2Target: FuzzTarget {
  let name = "http2"
  let tokens = ["content-length", "expect", "100-continue", "cookie", "host", "HEAD", "/parts", "\r\n"]

  var corpus: [[UInt8]] { ProxyRequestTarget(isHTTP2: true).corpus }

  private struct Echo: RequestHandler {
    func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
      .readBody(limit: 100) { body in
        guard request.path == "/parts" else { return response.send(.ok, text: request.target) }
        response.begin(.ok)
        _ = response.write((try? body.get()) ?? ByteBuffer())
        response.end()
      }
    }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let loop = EmbeddedEventLoop()
    let counts = ClientConnections()
    let connection = HTTP2Connection(
      LoopConnections(loop: loop, handler: Echo()), quota: StreamQuota(address: "a", counts: counts) { HTTPLimits() })
    let channel = EmbeddedChannel(handlers: connection.handlers, loop: loop)
    if let address = try? SocketAddress(unixDomainSocketPath: "embedded") { channel.connect(to: address, promise: nil) }
    let magic = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    for piece in [magic[...], input[..<(input.count / 2)], input[(input.count / 2)...]] where channel.isActive {
      _ = try? channel.writeInbound(ByteBuffer(bytes: piece))
      loop.run()
    }
    let isOpen = channel.isActive
    _ = try? channel.finish(acceptAlreadyClosed: true)
    guard counts.admit("a", limit: 1), connection.refusals == 0 else {
      throw BrokenPromise(what: "a closed connection still counts towards the quota")
    }
    return .accepted(isOpen ? "open" : "closed")
  }
}
