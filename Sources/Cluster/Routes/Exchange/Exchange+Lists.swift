import Model
import NIOCore
import ProconsulStore

/// Responses with lists of any length: what does not fit into one piece is encoded, and sent, a piece per turn of the event loop.
extension Exchange {
  /// Answers with a JSON list.
  package func list<Elements: Sequence>(
    _ head: ResponseHead = ResponseHead(), _ elements: Elements,
    _ write: @escaping (inout JSONWriter, Elements.Element) -> Void
  ) {
    guard mayAnswer() else { return }
    let list = ListEncoder(elements, write)
    if list.writeNext(&resources.json) { return finish { sendJSON(head, $0) } }
    let response = LongList(self, head, list)
    takesSeveralTurns()
    resources.turns.add { response.sendNext() }
  }

  /// Answers with JSON that shows nothing but the rows of `elements`, so that it need not be encoded again while they stay the
  /// same.
  package func list<Element: CacheableElement>(
    _ head: ResponseHead, _ view: BodyFormat.View, _ elements: [Element],
    _ write: @escaping (inout JSONWriter, Element) -> Void
  ) {
    guard mayAnswer() else { return }
    let format = BodyFormat(view: view, isPretty: isPretty, acceptsGzip: acceptsGzip && head.isFromAPI)
    let key = BodyCache.Key(format, elements)
    if let cached = resources.cached(key) { return send(head, cached) }
    let list = ListEncoder(elements, isObject: view == .tags, write)
    let body = resources.body(key, elements, list) { [self] in send(head, $0) }
    if let body { send(head, body) } else { takesSeveralTurns() }
  }

  /// Sends a body of any length, as fast as the client reads it.
  fileprivate func send(_ head: ResponseHead, _ body: BodyCache.Body) {
    if isNoLongerAllowed { return }
    guard body.bytes.readableBytes > Self.partSize, !isHead else {
      return finish { response in
        response.send(head.status, sharing: body.bytes) {
          head.write(to: &$0, api.settings, isCompressed: body.isCompressed)
        }
      }
    }
    beginStream(head, .document, size: body.bytes.readableBytes, isCompressed: body.isCompressed)
    sendRest(body.bytes)
  }

  /// Bytes that are handed to the system, or encrypted, in one turn.
  private static let partSize = 512 * 1024

  private func sendRest(_ rest: ByteBuffer) {
    var rest = rest
    guard let part = rest.readSlice(length: min(Self.partSize, rest.readableBytes)) else { return }
    streamPart(part).whenSuccess { [self, rest] in
      if rest.readableBytes == 0 { return endStream() }
      resources.turns.add { self.sendRest(rest) }
    }
  }
}

/// A long list that is encoded for one client.
private final class LongList: @unchecked Sendable {
  // Sendable so that completions can carry it: everything here is used on the event loop of the exchange only.

  /// A list of up to so many bytes is sent when it is complete, so that the client gets its length. A longer one is sent while it
  /// is encoded, and needs no memory but that of a piece.
  private static let wholeLimit = 16 << 20

  private let exchange: Exchange
  private let head: ResponseHead
  private let resources: LoopResources
  private let encoder: BodyEncoder
  private var body: ByteBuffer
  private var isStreamed = false

  /// - Parameter list: whose first piece is in `resources.json`.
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

  /// The list may have been the last to hold the version of the state that it is about.
  deinit { Disposal.release(encoder) }

  func sendNext() {
    guard exchange.isOpen else { return resources.trim() }
    let isLast = encoder.encodeNext(&resources.json, to: &body)
    if isLast { resources.trim() }
    if !isStreamed {
      if isLast { return exchange.send(head, BodyCache.Body(bytes: body, isCompressed: encoder.isCompressed)) }
      if body.readableBytes <= Self.wholeLimit { return resources.turns.add { self.sendNext() } }
      isStreamed = true
      exchange.beginStream(head, .document, isCompressed: encoder.isCompressed)
    }
    sendBody(isLast: isLast)
  }

  /// Sends what is encoded, and goes on when the client has read it.
  private func sendBody(isLast: Bool) {
    // A piece may become so small that all of it is still in the compressor.
    if body.readableBytes == 0 { return resources.turns.add { self.sendNext() } }
    let part = body
    body = ByteBuffer()
    exchange.streamPart(part).whenSuccess { [self] in
      if isLast { exchange.endStream() } else { resources.turns.add { self.sendNext() } }
    }
  }
}
