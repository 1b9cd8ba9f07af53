import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulStore

/// List responses. Long ones are encoded and sent one chunk per turn of the event loop.
extension Exchange {
  /// Responds with a JSON list.
  package func list<Elements: Sequence>(
    _ head: ResponseHead = ResponseHead(), _ elements: Elements,
    _ write: @escaping (inout JSONWriter, Elements.Element) -> Void
  ) {
    guard mayRespond() else { return }
    let list = ListEncoder(elements, write)
    if list.writeNext(&resources.json) { return finish { sendJSON(head, $0) } }
    let response = LongList(self, head, list)
    beginLongResponse()
    resources.turns.add { response.sendNext() }
  }

  /// Responds with JSON that depends only on the rows of `elements`, so that the encoded body can be cached.
  package func list<Element: CacheableElement>(
    _ head: ResponseHead, _ view: BodyFormat.View, _ elements: [Element],
    _ write: @escaping (inout JSONWriter, Element) -> Void
  ) {
    guard mayRespond() else { return }
    let format = BodyFormat(view: view, isPretty: isPretty, acceptsGzip: acceptsGzip && head.isFromAPI)
    let key = format.key(of: elements)
    if let known = resources.sharedBodies.findShort(key) { return send(head, known) }
    let list = ListEncoder(elements, isObject: view == .tags, write)
    let body = resources.body(key, format, elements, list) { [self] in send(head, $0) }
    if let body { send(head, body) } else { beginLongResponse() }
  }

  private func send(_ head: ResponseHead, _ body: EncodedBody) {
    switch body.bytes {
    case .long(let bytes): send(head, bytes, isCompressed: body.isCompressed)
    case .short(let bytes):
      if isNoLongerAllowed { return }
      finish { response in
        bytes.withUnsafeBytes { bytes in
          response.send(head.status, bytes) { head.write(to: &$0, api.settings, isCompressed: body.isCompressed) }
        }
      }
    }
  }

  /// Sends a body of any length, as fast as the client reads it.
  fileprivate func send(_ head: ResponseHead, _ body: ByteBuffer, isCompressed: Bool) {
    if isNoLongerAllowed { return }
    guard body.readableBytes > Self.partSize, !isHead else {
      return finish { response in
        response.send(head.status, sharing: body) { head.write(to: &$0, api.settings, isCompressed: isCompressed) }
      }
    }
    beginStream(head, .document, size: body.readableBytes, isCompressed: isCompressed)
    sendRest(body)
  }

  /// Bytes that are handed to the system, or encrypted, in one turn.
  private static let partSize = 512 * 1024

  private func sendRest(_ rest: ByteBuffer) {
    var rest = rest
    guard let part = rest.readSlice(length: min(Self.partSize, rest.readableBytes)) else { return }
    streamPart(part).assumeIsolated().whenSuccess { [self, rest] in
      if rest.readableBytes == 0 { return endStream() }
      resources.turns.add { self.sendRest(rest) }
    }
  }
}

/// A long list that is encoded for one client.
private final class LongList {
  // Sendable so that completions can carry it: everything here is used on the event loop of the exchange only.

  /// Lists up to this many bytes are buffered and sent with a `Content-Length`. Longer ones are streamed, one chunk in
  /// memory at a time.
  private static let wholeMax = 16 << 20

  private let exchange: Exchange
  private let head: ResponseHead
  private let resources: LoopResources
  private let encoder: BodyEncoder
  private var body: ByteBuffer
  private var isStreamed = false

  /// - Parameter list: whose first chunk is in `resources.json`.
  init(_ exchange: Exchange, _ head: ResponseHead, _ list: ListEncoder) {
    self.exchange = exchange
    self.head = head
    resources = exchange.resources
    var body = ByteBuffer()
    encoder = BodyEncoder(
      list, resources.json.bytes, to: &body, isPretty: exchange.isPretty,
      compresses: exchange.acceptsGzip && head.isFromAPI)
    self.body = body
  }

  /// The list may hold the last reference to an old version of the state, which is slow to free.
  deinit { Disposal.release(encoder) }

  func sendNext() {
    guard exchange.isOpen else { return resources.trim() }
    let isLast = encoder.encodeNext(&resources.json, to: &body)
    if isLast { resources.trim() }
    if !isStreamed {
      if isLast { return exchange.send(head, body, isCompressed: encoder.isCompressed) }
      if body.readableBytes <= Self.wholeMax { return resources.turns.add { self.sendNext() } }
      isStreamed = true
      exchange.beginStream(head, .document, isCompressed: encoder.isCompressed)
    }
    sendBody(isLast: isLast)
  }

  /// Sends the encoded bytes, and continues once the client has read them.
  private func sendBody(isLast: Bool) {
    // The compressor may still be buffering the whole chunk.
    if body.readableBytes == 0 { return resources.turns.add { self.sendNext() } }
    let part = body
    body = ByteBuffer()
    exchange.streamPart(part).assumeIsolated().whenSuccess { [self] in
      if isLast { exchange.endStream() } else { resources.turns.add { self.sendNext() } }
    }
  }
}
