import Model
import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulServer

/// A read that originates on this agent.
///
/// Unchecked: see `RoutedCall`.
final class RoutedRead<Query: ReadQuery>: RoutedCall, @unchecked Sendable {
  typealias Completion = @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void

  private final class EncodedRequest: Sendable {
    let options: RPCQueryOptions
    let argument: RPCArgument
    let query: Query

    init(_ query: Query, _ options: RPCQueryOptions, _ argument: RPCArgument) {
      self.query = query
      self.options = options
      self.argument = argument
    }
  }

  private let options: QueryOptions
  private var completion: Completion?
  /// What the latest attempt told its server about the reply that this agent holds.
  private var offer: ReplyDecoder.Offer?
  private let query: Query

  init(
    _ query: Query, _ options: QueryOptions, _ backend: ClusterBackend, on loop: any EventLoop,
    _ completion: @escaping Completion
  ) {
    self.query = query
    self.options = options
    self.completion = completion
    super.init(RouteRequirements(Query.method, options), backend, on: loop)
  }

  override func execute(on server: ServerNode, attempt: Int) -> (any PendingQuery)? {
    server.query(query, requirements.continuing(options), on: loop) { [self] result in
      if case .failure(let error) = result { return attemptFailed(attempt, with: .local(error)) }
      if finishes(with: attempt) { takeCompletion()?(result) }
    }
  }

  override func send(to address: String, attempt: Int) -> (any PendingQuery)? {
    backend.client.call(requirements.method, makeArgument(), to: address, timeout: timeout, on: loop) { [self] result in
      switch result {
      case .success(let body): if finishes(with: attempt) { decode(body) }
      case .failure(let error): received(error, attempt: attempt)
      }
    }
  }

  override func abandon(with error: RouteError?) {
    if let completion = takeCompletion(), let error { completion(.failure(error.serverError)) }
  }

  private func takeCompletion() -> Completion? {
    defer { completion = nil }
    return completion
  }

  private func makeArgument() -> RPCArgument {
    let includesConsul = backend.servers.includesConsul
    // Consul's servers receive every field that they know, and no others.
    let isForProconsul = backend.isOwn(options.datacenter) && !includesConsul
    offer = isForProconsul ? options.lastReply.map { ReplyDecoder.Offer($0) } : nil
    var sent = RPCQueryOptions(options)
    sent.maxTime = requirements.remainingWait ?? options.maxTime
    sent.wantsDigest = offer != nil
    if let held = options.heldAccessIndex, isForProconsul {
      sent.wantsAccessIndex = true
      sent.heldAccessIndex = held
    }
    sent.knowsNamespaces = backend.hasTenancy && !includesConsul
    if let digest = offer?.content?.digest {
      sent.heldDigest = digest
      // Only client agents reuse the request: whether a server sends the token on to another datacenter depends on its
      // state.
      if let lastReply = options.lastReply, options.minIndex == 0, backend.server == nil {
        return repeatedRequest(with: sent, in: lastReply).in(options.scope)
      }
    }
    return encodeRequest(with: sent, isForProconsul: isForProconsul).in(options.scope)
  }

  /// A request to confirm the last reply has the same bytes until the result changes, so its encoding is reused.
  @inline(never)
  private func repeatedRequest(with sent: RPCQueryOptions, in lastReply: LastReply) -> RPCArgument {
    if let last = lastReply.request as? EncodedRequest, last.options == sent, last.query.isKnownToEqual(query) {
      return last.argument
    }
    let argument = encodeRequest(with: sent, isForProconsul: true)
    lastReply.request = EncodedRequest(query, sent, argument)
    return argument
  }

  @inline(never)
  private func encodeRequest(with sent: consuming RPCQueryOptions, isForProconsul: Bool) -> RPCArgument {
    var request = query.request
    if !backend.isOwn(options.datacenter) { request.datacenter = options.datacenter }
    sent.filter = request.options.filter
    let staysInDatacenter = backend.isOwn(request.datacenter)
    if !staysInDatacenter { sent.token = backend.tokenForOtherDatacenter(options.token) }
    request.options = sent
    return RPCArgument(consume request, in: backend.datacenter, omitsUnsetFields: isForProconsul && staysInDatacenter)
  }

  private func decode(_ body: ByteBuffer) {
    guard let completion = takeCompletion() else { return }
    guard body.readableBytes <= LongReplies.bytes else { return decodeOffLoop(body, completion) }
    completion(backend.replies.answer(to: Query.self, body, offer, on: loop))
  }

  /// Not inlined, like `received`: each generic type in a function costs a metadata lookup on entry, even on paths that
  /// do not use the type.
  @inline(never)
  private func decodeOffLoop(_ body: ByteBuffer, _ completion: @escaping Completion) {
    LongReplies.work(
      isLong: true, on: loop,
      { [backend, offer, loop] in backend.replies.answer(to: Query.self, body, offer, on: loop) }, completion)
  }

  /// Some results are sent as errors.
  @inline(never)
  private func received(_ error: RPCError, attempt: Int) {
    guard case .remote(let remote) = error, case .objectNotFound = remote.meaning, let reply = Query.replyIfNotFound
    else {
      return attemptFailed(attempt, with: .remote(error))
    }
    if finishes(with: attempt) { takeCompletion()?(.success(Answer(value: reply, index: .max))) }
  }
}
