import NIOCore
import NIOHPACK
import NIOHTTP2

/// A request and its response as frames, with flow control in both directions.
final class HTTP2Stream: Stream {
  /// Bytes that the other side may send ahead, and that may wait here to be sent.
  static let window = 256 << 10

  var delegate: (any StreamDelegate)?
  var isHTTP2: Bool { true }

  private let id: HTTP2StreamID
  private let owner: HTTP2Connection
  private var hasHead = false
  private var hasReceivedAll = false
  private var hasSentAll = false
  private var isClosed = false
  private var isPaused = false
  /// Bytes that were received since the window was last opened.
  private var consumed = 0
  /// Bytes that were sent without a promise, and bytes whose promises are open.
  private var untracked = 0
  private var unsent = 0 {
    didSet { if (unsent > Self.window) != (oldValue > Self.window) { delegate?.congested(unsent > Self.window) } }
  }

  init(_ id: HTTP2StreamID, _ owner: HTTP2Connection) { (self.id, self.owner) = (id, owner) }

  // MARK: Receiving

  func received(_ block: HTTP2Frame.FramePayload.Headers) {
    guard let head = Head(block.headers),
      hasHead || (owner.isServer ? head.isWellFormedRequest : (100...999).contains(head.status))
    else {
      if owner.isServer { owner.connection.worker.count(.malformedRequest) }
      return end(.protocolError)
    }
    if hasHead { return pass(.trailers(head.headers)) }
    if !owner.isServer, head.status < 200 { return }
    hasHead = true
    pass(.head(head, ends: block.endStream))
  }

  func received(_ data: HTTP2Frame.FramePayload.Data) {
    guard hasHead, case .byteBuffer(let bytes) = data.data else { return end(.protocolError) }
    consumed += bytes.readableBytes + (data.paddingBytes.map { $0 + 1 } ?? 0)
    pass(.body(bytes, ends: data.endStream))
    pause(isPaused)
  }

  private func pass(_ part: Part) {
    hasReceivedAll = part.ends
    let isOver = part.ends && !owner.isServer
    (isOver ? delegate.take() : delegate)?.received(part)
    if isOver, !hasSentAll { end(.cancel) }
  }

  func pause(_ isPaused: Bool) {
    self.isPaused = isPaused
    guard !isPaused, !hasReceivedAll, !isClosed, consumed >= Self.window / 8 else { return }
    let increment = consumed
    consumed = 0
    owner.write(id, .windowUpdate(windowSizeIncrement: increment))
  }

  // MARK: Sending

  func send(_ part: Part) {
    if isClosed { return }
    hasSentAll = part.ends
    if part.ends, owner.isServer { delegate = nil }
    let payload: HTTP2Frame.FramePayload =
      switch part {
      case .head(let head, let ends): .headers(.init(headers: head.block(isRequest: !owner.isServer), endStream: ends))
      case .body(let bytes, let ends): .data(.init(data: .byteBuffer(bytes), endStream: ends))
      case .trailers(let trailers): .headers(.init(headers: HPACKHeaders(trailers), endStream: true))
      }
    // A small frame keeps more memory than its bytes.
    untracked += part.size + 1024
    let cutsRequestShort = part.ends && owner.isServer && !hasReceivedAll
    guard untracked >= Self.window / 4 || cutsRequestShort else { return owner.write(id, payload) }
    let (size, loop) = (untracked, owner.connection.worker.loop)
    let written = loop.makePromise(of: Void.self)
    written.futureResult.assumeIsolated().whenComplete { [self] _ in
      unsent -= size
      // Only now: a reset drops the frames that still wait (RFC 9113 section 8.1).
      if cutsRequestShort { loop.assumeIsolated().execute { self.end(.noError) } }
    }
    untracked = 0
    unsent += size
    owner.write(id, payload, promise: written)
  }

  func reset() {
    delegate = nil
    end(owner.isServer ? .internalError : .cancel)
  }

  private func end(_ code: HTTP2ErrorCode) {
    if isClosed { return }
    isClosed = true
    owner.write(id, .rstStream(code))
    owner.remove(id)
  }

  func closed(_ failure: Failure) {
    isClosed = true
    delegate.take()?.failed(owner.isServer ? .cancelled : failure)
  }
}

extension Head {
  /// Nil for fields that would mean something else in HTTP/1.
  fileprivate convenience init?(_ block: HPACKHeaders) {
    self.init()
    var cookies: [String] = []
    for (name, value, _) in block {
      guard value.isFieldValue else { return nil }
      if name.utf8.first == UInt8(ascii: ":") {
        switch name {
        case ":status": status = Int(value) ?? 0
        case ":method": method = value
        case ":path": target = value
        case ":authority": authority = value
        default: break
        }
      } else if Headers.isOfTransport(name) {
        if name == "te" { acceptsTrailers = true }
        if name == "host", authority.isEmpty { authority = value }
        if name == "content-length", !announce(length: value) { return nil }
      } else if name.isExactly("cookie") {
        cookies.append(value)
      } else if name.isToken {
        headers.add(name, value)
      } else {
        return nil
      }
    }
    // RFC 9113 section 8.2.3.
    if !cookies.isEmpty { headers.add("cookie", cookies.joined(separator: "; ")) }
  }

  fileprivate func block(isRequest: Bool) -> HPACKHeaders {
    var block = HPACKHeaders()
    block.reserveCapacity(headers.fields.count + 6)
    if isRequest {
      block.add(name: ":method", value: method)
      block.add(name: ":scheme", value: "http")
      block.add(name: ":path", value: target)
      if !authority.isEmpty { block.add(name: ":authority", value: authority) }
      if acceptsTrailers { block.add(name: "te", value: "trailers") }
    } else {
      block.add(name: ":status", value: String(status))
    }
    if let length { block.add(name: "content-length", value: String(length)) }
    block.add(headers)
    return block
  }
}

extension HPACKHeaders {
  fileprivate init(_ headers: Headers) {
    self.init()
    add(headers)
  }

  fileprivate mutating func add(_ headers: Headers) {
    for (name, value) in headers.fields {
      // What is new in every request would only push the rest out of the table.
      let isUnique = name.isExactly("x-request-id") || name.isExactly("traceparent")
      add(name: name, value: value, indexing: isUnique ? .nonIndexable : .indexable)
    }
  }
}
