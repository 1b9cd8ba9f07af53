import NIOCore
import NIOHTTP1

/// The downstream side of HTTP/1: serves one request at a time.
final class HTTP1Server: HTTP1Connection, ConnectionDelegate, HTTPStream {
  private enum RequestState { case complete, receivingBody }

  private enum ResponseState {
    case complete
    case awaited(isHeadRequest: Bool)
    /// The head has been sent, and has told the client whether the connection will close.
    case sending(hasBody: Bool, closesConnection: Bool)
  }

  private static let unparsedInputMax = 1 << 20

  /// Gives the stream a delegate for a new request.
  private let onRequest: (any HTTPStream) -> Void
  private var request = RequestState.complete
  private var response = ResponseState.complete
  private var isPaused = false
  private var isDispatching = false
  /// When the first byte of a head arrived that is still incomplete.
  private var headStartedAt: NIODeadline?
  private var idleTimeout = Timeouts.downstreamIdle

  init(_ connection: Connection, maxHeadSize: Int = Head.sizeMax, onRequest: @escaping (any HTTPStream) -> Void) {
    self.onRequest = onRequest
    super.init(connection, parser: HTTP1Parser(isRequest: true, maxHeadSize: maxHeadSize))
  }

  private var isIdle: Bool {
    if case .complete = response { request == .complete } else { false }
  }

  // MARK: Requests

  func received(_ bytes: ByteBuffer) {
    if isIdle, headStartedAt == nil { headStartedAt = connection.worker.coarseNow }
    let error = parse(bytes)
    if !parsed.isEmpty { headStartedAt = nil }
    if error == .oversized || input.readableBytes > Self.unparsedInputMax {
      reject(status: 431, .oversizedHead)
    } else if error != nil {
      reject(status: 400, .malformedRequest)
    } else {
      dispatch()
    }
  }

  /// A pipelined request waits until the previous response is complete and the client is reading.
  private var canDispatch: Bool {
    connection.isOpen && (request == .receivingBody || (isIdle && connection.channel.isWritable))
  }

  private func dispatch() {
    // A local reply completes its response inside the loop below, which then continues.
    if isDispatching { return }
    isDispatching = true
    while canDispatch, let part = nextPart() {
      request = part.ends ? .complete : .receivingBody
      if case .head(let head, _) = part {
        // The parser has stopped after the last of the pipelined requests.
        if !parser.keepsAlive, !parsed.contains(where: \.isHead) { keepsAlive = false }
        response = .awaited(isHeadRequest: head.method == "HEAD")
        isPaused = false
        onRequest(self)
      }
      delegate?.received(part)
    }
    isDispatching = false
    updateReading()
  }

  private func reject(status: Int, _ reason: RejectionReason) {
    connection.worker.countRejection(reason)
    delegate.take()?.failed(.malformed)
    keepsAlive = false
    if case .sending = response {
      connection.abort()
    } else {
      response = .awaited(isHeadRequest: false)
      send(.head(Head(status: status), ends: true))
    }
  }

  func setPaused(_ isPaused: Bool) {
    self.isPaused = isPaused
    updateReading()
  }

  private func updateReading() { connection.setPaused(isPaused || !parsed.isEmpty) }

  // MARK: Responses

  func send(_ part: Part) {
    switch part {
    case .head(let head, _) where head.status == 100:
      if !isHTTP10 { connection.append { $0.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n") } }
      return
    case .head(let head, let ends):
      writeHead(head, ends: ends)
    case .body, .trailers:
      if case .sending(hasBody: true, _) = response { writeBody(part) }
    }
    if part.ends { responseEnded() }
  }

  private func writeHead(_ head: Head, ends: Bool) {
    var hasBody = head.status >= 200 && head.status != 204 && head.status != 304
    if case .awaited(isHeadRequest: true) = response { hasBody = false }
    let closesConnection = !keepsAlive || request == .receivingBody
    response = .sending(hasBody: hasBody, closesConnection: closesConnection)
    connection.append { out in
      if head.status == 200 {
        out.writeStaticString("HTTP/1.1 200 OK\r\n")
      } else {
        out.writeString("HTTP/1.1 \(head.status) \(HTTPResponseStatus(statusCode: head.status).reasonPhrase)\r\n")
      }
    }
    writeFields(of: head, framing: framing(of: head, hasBody: hasBody, ends: ends), closesConnection: closesConnection)
  }

  private func framing(of head: Head, hasBody: Bool, ends: Bool) -> Framing {
    if hasBody, ends { return .contentLength(0) }
    if let length = head.contentLength { return .contentLength(length) }
    return hasBody && !isHTTP10 ? .chunked : .unframed
  }

  private func responseEnded() {
    delegate = nil
    isPaused = false
    if case .sending(_, closesConnection: true) = exchange(&response, with: .complete) {
      connection.finish()
    } else {
      dispatch()
    }
  }

  // MARK: Events of the connection

  func backPressureChanged(_ isCongested: Bool) {
    delegate?.backPressureChanged(isCongested)
    if !isCongested { dispatch() }
  }

  /// A client that half-closes looks the same as one that has disconnected, so its request is cancelled.
  func inputEnded() {
    closed()
    connection.finish()
  }

  func closed() { delegate.take()?.failed(.cancelled) }

  func tick(_ now: NIODeadline) {
    delegate?.tick(now)
    guard isIdle, connection.isOpen else { return }
    if let headStartedAt, now > headStartedAt + Timeouts.requestHead {
      reject(status: 408, .slowCaller)
    } else if now > connection.lastActivity + idleTimeout {
      connection.finish()
    }
  }

  /// A busy client gets `Connection: close` with its next response. Closing at once could race with a request in flight.
  func drain() {
    keepsAlive = false
    idleTimeout = .milliseconds(1500)
  }
}
