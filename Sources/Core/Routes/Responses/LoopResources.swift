import Model
import NIOCore
import ProconsulHTTPServer
import ProconsulKernel

/// What all requests of one event loop share: buffers to encode responses in, and the bodies that are encoded already.
package final class LoopResources {
  /// Bytes above which a buffer is freed after a response.
  private static let keptCapacity = 256 * 1024

  package let loop: any EventLoop
  package var json = JSONWriter(capacity: 8 * 1024)
  var printer = PrettyPrinter()
  /// Long responses of this loop, a chunk at a time.
  let turns: TurnQueue
  /// Counts the requests of this loop.
  package var page: RequestLedger.Page?
  package let sharedBodies: SharedBodies
  /// Deferred and streaming requests, whose tokens are rechecked periodically.
  private var watched: [ObjectIdentifier: Exchange] = [:]
  private var isWatching = false

  /// How often the tokens of watched requests are checked.
  static let watchInterval = TimeAmount.seconds(1)

  /// - Parameter sharedBodies: which all loops of a server share.
  package init(loop: any EventLoop, sharedBodies: SharedBodies = SharedBodies(), showsDefaultScope: Bool = false) {
    json.showsZeroOptInFields = showsDefaultScope
    self.loop = loop
    self.sharedBodies = sharedBodies
    turns = TurnQueue(loop: loop)
  }

  package func watch(_ exchange: Exchange) {
    watched[ObjectIdentifier(exchange)] = exchange
    if !isWatching { scheduleRecheck() }
  }

  private func scheduleRecheck() {
    isWatching = true
    loop.assumeIsolated().scheduleTask(in: Self.watchInterval) { [weak self] in
      guard let self else { return }
      for exchange in Array(watched.values) { exchange.recheckPermissions() }
      if watched.isEmpty { isWatching = false } else { scheduleRecheck() }
    }
  }

  func unwatch(_ exchange: Exchange) { watched.removeValue(forKey: ObjectIdentifier(exchange)) }

  /// Frees the buffers after an unusually large response.
  func trim(after bytes: Int = .max) {
    guard bytes > Self.keptCapacity else { return }
    let showsDefaultScope = json.showsZeroOptInFields
    json = JSONWriter(capacity: 8 * 1024)
    json.showsZeroOptInFields = showsDefaultScope
    printer = PrettyPrinter()
  }

  // MARK: bodies

  /// A body that shows `rows`, for which there is no short one: a long one that was encoded before, or what `list` writes.
  ///
  /// - Parameter later: called on this loop with a body that is too long to encode at once; the result is then nil.
  package func body(
    _ key: RecentResults.Key, _ format: BodyFormat, _ rows: any Sendable, _ list: ListEncoder,
    later: @escaping @Sendable (EncodedBody) -> Void
  ) -> EncodedBody? {
    let receiver: SharedBodies.Receiver = { [loop] body in loop.execute { later(body) } }
    switch sharedBodies.findLong(key, receiver) {
    case .ready(let body): return body
    case .inProgress: return nil
    case .nothing: break
    }
    if list.writeNext(&json) {
      let body = body(format, rows)
      sharedBodies.storeShort(body, key, on: loop)
      return body
    }
    if sharedBodies.begin(key, receiver) { encodeLong(key, format, rows, list) }
    return nil
  }

  /// Encodes the rest of a body, the first chunk of which is in `json`, for all who wait for it.
  private func encodeLong(_ key: RecentResults.Key, _ format: BodyFormat, _ rows: any Sendable, _ list: ListEncoder) {
    var body = ByteBuffer()
    let encoder = BodyEncoder(list, json.bytes, to: &body, isPretty: format.isPretty, compresses: format.acceptsGzip)
    func encodeNext() {
      guard encoder.encodeNext(&json, to: &body) else { return turns.add(encodeNext) }
      trim()
      sharedBodies.finish(key, EncodedBody(body, isCompressed: encoder.isCompressed, of: rows), on: loop)
    }
    turns.add(encodeNext)
  }

  /// The contents of `json`, indented and compressed as requested.
  private func body(_ format: BodyFormat, _ rows: any Sendable) -> EncodedBody {
    if format.isPretty { printer.format(json.bytes) }
    let bytes = format.isPretty ? printer.bytes : json.bytes
    defer { trim(after: bytes.count) }
    if format.acceptsGzip, bytes.count >= Gzip.threshold, let compressed = Gzip.compress(bytes) {
      return compressed.withUnsafeBytes { EncodedBody($0, isCompressed: true, of: rows) }
    }
    return EncodedBody(bytes, isCompressed: false, of: rows)
  }
}
