import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulTelemetry

/// What the headers of a response say about the agent's cache.
enum CacheNote: Equatable {
  /// `age` is the number of seconds since the servers last confirmed it.
  case hit(age: UInt64)
  case miss
}

/// A request in progress, and how its response has to look. Endpoints answer it exactly once, immediately or later, always on
/// `loop`.
package final class Exchange: PendingResponse, @unchecked Sendable {
  // Sendable so that completions of the servers can carry it: they run on `loop` (the contract of `Backend`), and everything
  // here is used on `loop` only.

  package let api: API
  package let resources: LoopResources
  package var loop: any EventLoop { resources.loop }
  package let caller: Caller
  /// What follows the path of the endpoint; "" for blocking queries, which are never logged as slow.
  private let suffix: String
  /// The secret of the request, or the agent's default.
  package var token: String { caller.token }
  /// Whether it counts towards the agent's limit of watches.
  private var isWatch = false
  /// Whether the request is a blocking query.
  private let isBlocking: Bool
  let isPretty: Bool
  package let acceptsGzip: Bool
  /// Whether the response has no body (a HEAD request).
  package let isHead: Bool
  /// Whether failed reads have the `X-Consul-…` headers, too.
  let showsMetaOnFailure: Bool
  /// Whether responses name the consistency mode.
  let showsConsistency: Bool
  /// Writes the request to the log, at level debug.
  private let trace: RequestTrace?
  private let start: UInt64
  private let duration: MetricSample?
  private let calls: CallCounters?
  private var hasFailed = false
  /// Whether the response came from the agent's cache, for clients that asked for that.
  private(set) var cacheNote: CacheNote?
  /// A query that waits for a change, while it does.
  package var pending: (any PendingQuery)?
  /// Called when the client disconnects before the response is complete.
  package var onCancel: (() -> Void)?

  /// Nil once the request was answered or the client has disconnected.
  private var response: ResponseWriter?
  private let initialRights: Rights
  private var rightsWereChecked: Bool
  /// Who asks, where this agent decides what they may be told; nil where the servers do, or nobody has to.
  package private(set) var standing: Standing?
  /// Whether the endpoint has returned without a response: one that comes later depends on what the token allows by then.
  private var hasReturned = false
  /// Whether the request was ended because its token no longer allows it.
  private var isWithdrawn = false
  private var streamed: Stream?
  /// Whether the response is being encoded over several turns: the rights for its content were checked when that began.
  private var isLong = false
  /// Whether the servers ask what the token may do, whatever is asked of them.
  package let serversAsk: Bool

  package init(
    _ response: ResponseWriter, _ resources: LoopResources, api: API, request: borrowing Request, token: String,
    rights: Rights, standing: Standing?, rightsWereChecked: Bool, serversAsk: Bool, endpoint: Endpoint,
    duration: MetricSample?, calls: CallCounters?
  ) {
    self.response = response
    self.resources = resources
    self.api = api
    caller = Caller(
      address: request.incoming.client.address, token: token, method: request.method, route: endpoint.path)
    initialRights = rights
    self.standing = standing
    self.rightsWereChecked = rightsWereChecked
    self.serversAsk = serversAsk
    isBlocking = request.isBlocking
    suffix = isBlocking ? "" : request.suffix
    isPretty = api.settings.prettyByDefault || request.query.has("pretty")
    acceptsGzip = request.incoming.acceptsGzip
    isHead = request.method == .head
    showsMetaOnFailure = endpoint.traits.contains(.metaOnFailure)
    showsConsistency = endpoint.traits.contains(.consistency)
    trace = LogOutput.shared.wants(.debug) ? RequestTrace(request.incoming) : nil
    self.duration = duration
    self.calls = calls
    start = MetricClock.now
    calls?.received.increment()
    resources.page?.count(caller, now: start) { $0.requests += 1 }
  }

  /// What the token may do now. A route that does not name its permission has to ask here before it answers, and once more
  /// when it answers later.
  package var rights: Rights {
    rightsWereChecked = true
    guard hasReturned, let standing else { return initialRights }
    return (try? standing.rights()) ?? Rights(DenyAll.shared, isAnonymous: ACLToken.isAnonymous(secret: token))
  }

  /// The servers are asked for something, and ask what the token may do.
  package func asksServers() {
    if serversAsk { rightsWereChecked = true }
  }

  /// Whether the response is known and being encoded or sent.
  private var isAnswering: Bool { isLong || streamed == .document }

  package var isLongLived: Bool { streamed == .endless || (isBlocking && !isAnswering) }

  /// Whether the request still waits for its response, or for more of it.
  package var isOpen: Bool { response != nil }

  package func note<Reply>(_ answer: CachedAnswer<Reply>) { cacheNote = answer.age.map { .hit(age: $0) } ?? .miss }

  // MARK: waiting

  /// The endpoint has returned. If the response comes later, the token is checked again until then.
  ///
  /// - Parameter asks: whether the endpoint asks for each thing that it shows.
  package func returned(asks: Bool) {
    guard isOpen else { return }
    hasReturned = true
    if asks, !isLong { rightsWereChecked = false }
    // Where refusals are only noted, each is noted once.
    if api.dryRun != nil { standing = nil }
    if standing != nil { resources.watch(self) }
  }

  /// False for a blocking query beyond the agent's limit.
  package func admitWatch() -> Bool {
    guard isBlocking, let overload = api.overload else { return true }
    isWatch = overload.admitWatch()
    return isWatch
  }

  /// Names the permission that the request needs as long as it waits.
  package func needs(_ permission: Permission) { standing?.permission = permission }

  /// Ends the request if its token no longer allows it.
  func recheckRights() { standing?.ifRefused(on: loop) { self.withdraw($0) } }

  /// Whether the token no longer allows a response that comes later. The client is then told so.
  var isNoLongerAllowed: Bool {
    guard hasReturned, !isWithdrawn, let standing, standing.resolver.knows(token), let refusal = standing.refusal()
    else {
      return false
    }
    withdraw(refusal)
    return true
  }

  private func withdraw(_ refusal: HTTPError) {
    guard isOpen, !isWithdrawn else { return }
    isWithdrawn = true
    let (query, action) = (pending, onCancel)
    (pending, onCancel) = (nil, nil)
    query?.cancel()
    action?()
    switch streamed {
    case nil: refusal.isFromRead ? failRead(refusal) : fail(refusal)
    case .endless: endStream()
    case .document: abortStream()
    }
  }

  // MARK: responses

  /// Answers with JSON.
  package func json(_ head: ResponseHead = ResponseHead(), _ write: (inout JSONWriter) -> Void) {
    if isNoLongerAllowed { return }
    finish { response in
      resources.json.clear()
      write(&resources.json)
      sendJSON(head, response)
    }
  }

  /// Sends what `resources.json` holds.
  func sendJSON(_ head: ResponseHead, _ response: ResponseWriter) {
    let size = resources.json.bytes.count
    if isPretty, size > 0 {
      resources.printer.format(resources.json.bytes)
      send(head, resources.printer.bytes, response)
    } else {
      send(head, resources.json.bytes, response)
    }
    resources.trim(after: size)
  }

  /// Whether the client still waits for a response and its token allows it.
  func mayAnswer() -> Bool {
    if isNoLongerAllowed { return false }
    if !rightsWereChecked { finish { refuse($0) } }
    return isOpen
  }

  /// The response is being encoded over several turns.
  func takesSeveralTurns() { isLong = true }

  package var isWaiting: Bool { !isAnswering && (pending != nil || onCancel != nil) }

  /// Answers with text or bytes.
  package func bytes(_ head: ResponseHead, _ body: UnsafeRawBufferPointer) {
    if !isNoLongerAllowed { finish { send(head, body, $0) } }
  }

  private func send(_ head: ResponseHead, _ body: UnsafeRawBufferPointer, _ response: ResponseWriter) {
    guard rightsWereChecked else { return refuse(response) }
    if acceptsGzip, head.isFromAPI, body.count >= Gzip.threshold, let compressed = Gzip.compress(body) {
      compressed.withUnsafeBytes { bytes in
        response.send(head.status, bytes) { head.write(to: &$0, api.settings, isCompressed: true) }
      }
    } else {
      response.send(head.status, body) { head.write(to: &$0, api.settings) }
    }
  }

  package func text(_ head: ResponseHead, _ text: String) {
    var text = text
    text.withUTF8 { bytes(head, UnsafeRawBufferPointer($0)) }
  }

  /// Answers without a body.
  package func empty(_ head: ResponseHead = ResponseHead()) {
    bytes(head, UnsafeRawBufferPointer(start: nil, count: 0))
  }

  /// Answers `true` or `false`.
  package func bool(_ value: Bool) { json { $0.bool(value) } }

  package func fail(_ error: HTTPError, meta: QueryMeta? = nil) {
    (hasFailed, rightsWereChecked) = (true, true)
    var head = ResponseHead(error.status, .text, meta: meta)
    if let denied = error.denied { head.headers.append(("X-Consul-Denied", denied)) }
    if error.status == .tooManyRequests {
      head.headers.append(("Retry-After", "1"))
      resources.page?.count(caller, now: start) { $0.refused += 1 }
    }
    text(head, error.text)
  }

  /// Answers with what went wrong at the servers during a read.
  package func failRead(_ error: ServerError) { failRead(HTTPError(error)) }

  /// Answers a failed read, whose reason was found in its request.
  package func failRead(_ error: HTTPError) { fail(error, meta: showsMetaOnFailure ? QueryMeta() : nil) }

  package func finish(_ answer: (ResponseWriter) -> Void) {
    guard let response else { return }
    let time = end()
    pending = nil
    onCancel = nil
    trace?.finish(api.logger.label)
    duration?.record(Double(time) / 1_000_000)
    calls?.ended(hasFailed: hasFailed)
    answer(response)
  }

  /// The request is over, with or without a response.
  ///
  /// - Returns: the nanoseconds that it took.
  @discardableResult
  private func end() -> Int64 {
    resources.unwatch(self)
    response = nil
    if isWatch { api.overload?.watchEnded() }
    let (time, threshold) = (Int64(clamping: MetricClock.now &- start), api.settings.slowThreshold.nanoseconds)
    if time > threshold, threshold > 0, !isBlocking, streamed != .endless {
      resources.page?.count(caller, now: start) { $0.slow += 1 }
      api.ledger.noteSlow(caller, suffix: suffix, took: GoDuration(nanoseconds: time - time % 100_000))
    }
    return time
  }

  // MARK: streams

  package enum Stream {
    /// News, until one of the two sides ends it.
    case endless
    /// Something that is worth nothing unless it is whole.
    case document
  }

  /// Begins an answer that goes out in parts.
  ///
  /// - Parameter size: bytes of all parts; nil if nobody knows.
  package func beginStream(_ head: ResponseHead, _ stream: Stream, size: Int? = nil, isCompressed: Bool = false) {
    if isNoLongerAllowed { return }
    guard rightsWereChecked else { return finish { refuse($0) } }
    streamed = stream
    response?.begin(head.status, length: size) { head.write(to: &$0, api.settings, isCompressed: isCompressed) }
  }

  /// Sends a part of it. Parts that the client is too slow for are left out.
  package func stream(_ text: String) {
    if isNoLongerAllowed { return }
    if let response, response.isWritable { _ = response.write(ByteBuffer(string: text)) }
  }

  /// Sends a part of it and tells when the next may follow.
  package func streamPart(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    if isNoLongerAllowed { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    return response?.write(part) ?? loop.makeFailedFuture(ChannelError.ioOnClosedChannel)
  }

  /// Ends it as a whole.
  package func endStream() { finish { $0.end() } }

  /// Ends it in a way that tells the client that something is missing.
  package func abortStream() { finish { $0.abort() } }

  /// An answer whose endpoint never asked what the token may do must not leave: that would be a hole in the access control.
  private func refuse(_ response: ResponseWriter) {
    api.logger.critical("an endpoint answered without asking for its authorisation")
    let head = ResponseHead(.internalServerError, .none)
    response.send(head.status, text: "") { head.write(to: &$0, api.settings) }
  }

  /// The client is gone.
  package func cancel() {
    if isOpen { end() }
    let query = pending
    let action = onCancel
    pending = nil
    onCancel = nil
    query?.cancel()
    action?()
  }
}
