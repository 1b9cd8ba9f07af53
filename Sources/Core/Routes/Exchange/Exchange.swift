import Logging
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

/// A request in progress. Its handler responds exactly once, immediately or later, and always on `loop`.
///
/// Unchecked: the completions that capture it run on `loop`. A separate object in a `NIOLoopBound` would cost each
/// request 410 instructions, and 25 for each access.
package final class Exchange: PendingResponse, @unchecked Sendable {
  package let api: API
  package let resources: LoopResources
  package var loop: any EventLoop { resources.loop }
  package let caller: Caller
  /// The namespace of the request.
  package let scope: Scope
  /// What follows the path of the endpoint; "" for blocking queries, which are never logged as slow.
  private let suffix: String
  /// The request's token, or the agent's default token.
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
  /// Whether Consul lacks the route.
  private let isAddition: Bool
  /// Writes the request to the log, at level debug.
  private let trace: RequestTrace?
  private let start: UInt64
  private let duration: MetricSample?
  private let calls: CallCounters?
  private var hasFailed = false
  /// Whether the response came from the agent's cache, for clients that asked for that.
  private(set) var cacheNote: CacheNote?
  /// The blocking query in progress, if any.
  package var pending: (any PendingQuery)?
  /// Called when the client disconnects before the response is complete.
  package var onCancel: (() -> Void)?

  /// Nil once the request got its response or the client has disconnected.
  private var response: ResponseWriter?
  private let initialPermissions: TokenPermissions
  private var permissionsWereChecked: Bool
  /// The token, if this agent authorizes the request; nil if the servers do or no permission is needed.
  package private(set) var resolvedToken: ResolvedToken?
  /// Whether the handler returned without responding. A later response is authorized again.
  private var hasReturned = false
  /// Whether the request's token is revalidated periodically.
  private var isRechecked = false
  /// Whether the request was ended because its token no longer allows it.
  private var isRevoked = false
  private var streamed: Stream?
  /// Whether the response is being encoded over several turns. Permissions were checked when encoding began.
  private var isLong = false
  /// Whether the servers authorize this request.
  package let serversAuthorize: Bool

  package init(
    _ response: ResponseWriter, _ resources: LoopResources, api: API, request: borrowing Request, token: String,
    permissions: TokenPermissions, resolvedToken: ResolvedToken?, permissionsWereChecked: Bool, serversAuthorize: Bool,
    endpoint: Endpoint, route: Route, calls: CallCounters?
  ) {
    self.response = response
    self.resources = resources
    self.api = api
    caller = Caller(
      address: request.incoming.client.address, token: token, method: request.method, route: endpoint.path)
    scope = request.scope
    initialPermissions = permissions
    self.resolvedToken = resolvedToken
    self.permissionsWereChecked = permissionsWereChecked
    self.serversAuthorize = serversAuthorize
    isBlocking = request.isBlocking
    suffix = isBlocking ? "" : request.suffix
    isPretty = api.settings.prettyByDefault || request.query.has("pretty")
    acceptsGzip = request.incoming.acceptsGzip
    isHead = request.method == .head
    showsMetaOnFailure = endpoint.traits.contains(.metaOnFailure)
    showsConsistency = endpoint.traits.contains(.consistency)
    trace = LogOutput.shared.wants(.debug) ? RequestTrace(request.incoming) : nil
    isAddition = route.documentation.isAddition
    duration = route.duration
    self.calls = calls
    start = MetricClock.now
    calls?.received.increment()
    resources.page?.count(caller, now: start) { $0.requests += 1 }
  }

  /// The token's current permissions. A handler that authorizes its own route must read this before it responds, and
  /// again before a deferred response.
  package var permissions: TokenPermissions {
    permissionsWereChecked = true
    guard hasReturned, let resolvedToken else { return initialPermissions }
    return (try? resolvedToken.permissions())
      ?? TokenPermissions(DenyAll.shared, isAnonymous: ACLToken.isAnonymous(secret: token))
  }

  /// Records that the request goes to the servers, which check its permissions.
  package func delegatesToServers() {
    if serversAuthorize { permissionsWereChecked = true }
  }

  /// Whether the response is known and being encoded or sent.
  private var isResponding: Bool { isLong || streamed == .document }

  package var isLongLived: Bool { streamed == .endless || (isBlocking && !isResponding) }

  /// Whether the request still waits for its response, or for more of it.
  package var isOpen: Bool { response != nil }

  package func note<Reply>(_ answer: Answer<Reply>) { cacheNote = answer.cacheAge.map { .hit(age: $0) } ?? .miss }

  // MARK: waiting

  /// Called when the handler returns. The token is rechecked periodically until a deferred response is sent.
  ///
  /// - Parameter authorizesInHandler: whether the handler checks permissions for each element.
  package func returned(authorizesInHandler: Bool) {
    guard isOpen else { return }
    hasReturned = true
    if authorizesInHandler, !isLong { permissionsWereChecked = false }
    // In a dry run, record each denial only once.
    if api.dryRun != nil { resolvedToken = nil }
    guard case .some = resolvedToken else { return }
    isRechecked = true
    resources.watch(self)
  }

  /// False for a blocking query beyond the agent's limit.
  package func admitWatch() -> Bool {
    guard isBlocking, let overload = api.overload else { return true }
    isWatch = overload.admitWatch()
    return isWatch
  }

  /// Names the permission that the request needs as long as it waits.
  package func needs(_ permission: Permission) { resolvedToken?.permission = permission }

  /// Ends the request if its token no longer allows it.
  func recheckPermissions() { resolvedToken?.ifDenied(on: loop) { self.revoke($0) } }

  /// Whether the token has lost access while the response was deferred. If so, the request is failed.
  var isNoLongerAllowed: Bool {
    guard hasReturned, !isRevoked, let resolvedToken, resolvedToken.resolver.knows(token),
      let refusal = resolvedToken.refusal()
    else {
      return false
    }
    revoke(refusal)
    return true
  }

  private func revoke(_ refusal: HTTPError) {
    guard isOpen, !isRevoked else { return }
    isRevoked = true
    let query = pending
    let action = onCancel
    pending = nil
    onCancel = nil
    query?.cancel()
    action?()
    switch streamed {
    case nil where refusal.isFromRead: failRead(refusal)
    case nil: fail(refusal)
    case .endless: endStream()
    case .document: abortStream()
    }
  }

  // MARK: responses

  /// Responds with JSON.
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
  func mayRespond() -> Bool {
    if isNoLongerAllowed { return false }
    if !permissionsWereChecked { finish { refuse($0) } }
    return isOpen
  }

  /// The response is being encoded over several turns.
  func beginLongResponse() { isLong = true }

  package var isWaiting: Bool { !isResponding && (pending != nil || onCancel != nil) }

  /// Responds with text or bytes.
  package func bytes(_ head: ResponseHead, _ body: UnsafeRawBufferPointer) {
    if !isNoLongerAllowed { finish { send(head, body, $0) } }
  }

  private func send(_ head: ResponseHead, _ body: UnsafeRawBufferPointer, _ response: ResponseWriter) {
    guard permissionsWereChecked else { return refuse(response) }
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

  /// Responds without a body.
  package func empty(_ head: ResponseHead = ResponseHead()) {
    bytes(head, UnsafeRawBufferPointer(start: nil, count: 0))
  }

  /// Responds `true` or `false`.
  package func bool(_ value: Bool) { json { $0.bool(value) } }

  package func fail(_ error: HTTPError, meta: QueryMeta? = nil) {
    hasFailed = true
    permissionsWereChecked = true
    var head = ResponseHead(error.isMistake && isAddition ? .badRequest : error.status, .text, meta: meta)
    if let denied = error.denied { head.headers.append(("X-Consul-Denied", denied)) }
    if error.status == .tooManyRequests {
      head.headers.append(("Retry-After", "1"))
      resources.page?.count(caller, now: start) { $0.refused += 1 }
    }
    text(head, error.text)
  }

  /// Fails a read with the servers' error.
  package func failRead(_ error: ServerError) { failRead(HTTPError(error)) }

  /// Fails a read because of an error in the request.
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
    if isRechecked { resources.unwatch(self) }
    response = nil
    if isWatch { api.overload?.watchEnded() }
    let time = Int64(clamping: MetricClock.now &- start)
    let threshold = api.settings.slowThreshold.nanoseconds
    if time > threshold, threshold > 0, !isBlocking, streamed != .endless {
      resources.page?.count(caller, now: start) { $0.slow += 1 }
      api.ledger.noteSlow(caller, suffix: suffix, took: GoDuration(nanoseconds: time - time % 100_000))
    }
    return time
  }

  // MARK: streams

  package enum Stream {
    /// Continues until either side closes it.
    case endless
    /// Useful only if complete.
    case document
  }

  /// Starts a streamed response.
  ///
  /// - Parameter size: the total length in bytes; nil if unknown.
  package func beginStream(_ head: ResponseHead, _ stream: Stream, size: Int? = nil, isCompressed: Bool = false) {
    if isNoLongerAllowed { return }
    guard permissionsWereChecked else { return finish { refuse($0) } }
    streamed = stream
    response?.begin(head.status, length: size) { head.write(to: &$0, api.settings, isCompressed: isCompressed) }
  }

  /// Sends a chunk, or drops it if the client is too slow.
  package func stream(_ text: String) {
    if isNoLongerAllowed { return }
    if let response, response.isWritable { _ = response.write(ByteBuffer(string: text)) }
  }

  /// Sends a chunk. The future completes when the next may follow.
  package func streamPart(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    if isNoLongerAllowed { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    return response?.write(part) ?? loop.makeFailedFuture(ChannelError.ioOnClosedChannel)
  }

  /// Completes the stream.
  package func endStream() { finish { $0.end() } }

  /// Aborts the stream, so that the client sees it is incomplete.
  package func abortStream() { finish { $0.abort() } }

  /// Fails closed: a response whose handler never checked permissions must not be sent.
  private func refuse(_ response: ResponseWriter) {
    api.logger.critical("a handler responded without checking permissions")
    let head = ResponseHead(.internalServerError, .none)
    response.send(head.status, text: "") { head.write(to: &$0, api.settings) }
  }

  /// Called when the client disconnects.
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
