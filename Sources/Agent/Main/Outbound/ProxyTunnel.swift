import Model
import NIOCore
import ProconsulOutbound

/// Asks an HTTP proxy for a tunnel (RFC 9110, section 9.3.6), and then removes itself.
final class ProxyTunnel: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private static let headSizeMax = 64 << 10

  private let done: EventLoopPromise<any Channel>
  private var head: [UInt8] = []

  private init(_ done: EventLoopPromise<any Channel>) { self.done = done }

  /// Call it on the channel's loop. A failure closes the channel.
  ///
  /// - Parameter target: `host:port`.
  static func open(on channel: any Channel, to target: String, _ proxy: HTTPProxy, timeout: TimeAmount)
    -> EventLoopFuture<any Channel>
  {
    let done = channel.eventLoop.makePromise(of: (any Channel).self)
    let deadline = channel.eventLoop.scheduleTask(in: timeout) { done.fail(OutboundFailure("no response to CONNECT")) }
    do {
      guard target.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else { throw OutboundFailure("invalid host name") }
      try channel.pipeline.syncOperations.addHandler(ProxyTunnel(done))
      let credentials = proxy.credentials.map { "Proxy-Authorization: Basic \($0.revealed)\r\n" } ?? ""
      channel.writeAndFlush(
        ByteBuffer(string: "CONNECT \(target) HTTP/1.1\r\nHost: \(target)\r\n\(credentials)\r\n"), promise: nil)
    } catch {
      done.fail(error)
    }
    return done.futureResult.always { result in
      deadline.cancel()
      if case .failure = result { channel.close(promise: nil) }
    }
  }

  /// Clients speak first in TLS and in HTTP, so nothing follows the head of a success.
  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    head += unwrapInboundIn(data).readableBytesView.filter { $0 != UInt8(ascii: "\r") }
    guard head.contains("\n\n".utf8) else {
      if head.count > Self.headSizeMax { done.fail(OutboundFailure("the response to CONNECT is too large")) }
      return
    }
    let line = String(decoding: head.prefix { $0 != UInt8(ascii: "\n") }.prefix(200), as: UTF8.self)
    let parts = line.split(separator: " ", maxSplits: 1)
    guard parts.count == 2, parts[0].hasPrefix("HTTP/1."), let status = Int(parts[1].prefix(3)) else {
      return done.fail(OutboundFailure("the response to CONNECT is not HTTP"))
    }
    guard (200..<300).contains(status) else { return done.fail(OutboundFailure("CONNECT was refused: \(parts[1])")) }
    let removed = context.pipeline.syncOperations.removeHandler(context: context)
    removed.map { [channel = context.channel] in channel }.cascade(to: done)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { done.fail(error) }

  func channelInactive(context: ChannelHandlerContext) { done.fail(OutboundFailure("EOF")) }
}
