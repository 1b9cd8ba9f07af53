import NIOCore
import NIOHTTP1

/// Drives a `ResponseReader`, and passes its events on in the form that NIO's decompressor takes.
final class ResponseDecoder: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = HTTPClientResponsePart

  /// Nil after a fault.
  private var reader: ResponseReader?

  init(answersHEAD: Bool) { reader = ResponseReader(answersHEAD: answersHEAD) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var input = unwrapInboundIn(data)
    do {
      while let event = try reader?.next(&input) { context.fireChannelRead(wrapInboundOut(Self.part(event))) }
    } catch {
      fail(error, context)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // What the server has sent says more than the way in which it hung up.
    if let fault = reader?.faultAtEndOfInput() { return fail(fault, context) }
    context.fireErrorCaught(error)
  }

  func channelInactive(context: ChannelHandlerContext) {
    if let fault = reader?.faultAtEndOfInput() { fail(fault, context) }
    context.fireChannelInactive()
  }

  private func fail(_ fault: ResponseReader.Fault, _ context: ChannelHandlerContext) {
    reader = nil
    context.fireErrorCaught(
      NetworkFailure("net/http: HTTP/1.x transport connection broken: \(fault.reason)", .exchange))
  }

  private static func part(_ event: ResponseReader.Event) -> HTTPClientResponsePart {
    switch event {
    case .head(let head):
      var fields = HTTPHeaders()
      if let location = head.location { fields.add(name: "Location", value: location) }
      if let encoding = head.encoding { fields.add(name: "Content-Encoding", value: encoding) }
      let status = HTTPResponseStatus.custom(code: UInt(head.status), reasonPhrase: head.reason)
      return .head(HTTPResponseHead(version: .http1_1, status: status, headers: fields))
    case .body(let bytes): return .body(bytes)
    case .end: return .end(nil)
    }
  }
}
