import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulTelemetry

/// RPCs to the servers on behalf of a request.
extension Exchange {
  /// Runs a query, blocking if requested, and passes on its result.
  package func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, _ answer: @escaping @Sendable (Answer<Query.Reply>) -> Void
  ) {
    guard isOpen else { return }
    delegatesToServers()
    let waiting = api.backend.query(query, options, on: loop) { [self] result in
      switch result {
      case .success(let value):
        traceCall(Query.method, "read", options, isError: false)
        guard translatesAddresses(of: options.datacenter) else { return answer(value) }
        answer(shown(value, in: options.datacenter))
      case .failure(let error):
        traceCall(Query.method, "read", options, isError: true)
        failRead(error)
      }
    }
    if isOpen { pending = waiting }
  }

  /// Like `read`, but through the agent's cache if the request has `?cached`.
  package func readCached<Query: CacheableQuery>(
    _ query: Query, _ options: QueryOptions, _ answer: @escaping @Sendable (Answer<Query.Reply>) -> Void
  ) {
    guard options.cache != nil else { return read(query, options, answer) }
    delegatesToServers()
    identified { [self] in
      follow(
        api.cache.read(query, options, on: loop) { [self] in
          takeCached($0) { answer(shown($0, in: options.datacenter)) }
        })
    }
  }

  /// Continues if the request's token exists. The servers check this themselves, but cache hits never reach them.
  package func identified(_ proceed: @escaping @Sendable () -> Void) {
    if !serversAuthorize || api.isOpen || token.isEmpty { return proceed() }
    let resolvedToken = ResolvedToken(resolver: api.resolver, token: token, in: scope)
    let decide: @Sendable () -> Void = { [self] in
      do throws(HTTPError) {
        _ = try resolvedToken.permissions()
        proceed()
      } catch {
        failRead(error)
      }
    }
    if api.resolver.knows(token) { return decide() }
    api.resolver.find(token) { [loop] in loop.execute { decide() } }
  }

  /// Passes on a result from the cache, and records whether it was a hit.
  package func takeCached<Reply>(
    _ result: Result<Answer<Reply>, ServerError>, _ answer: (Answer<Reply>) -> Void
  ) {
    switch result {
    case .success(let cached):
      note(cached)
      answer(cached)
    case .failure(let error): failRead(error)
    }
  }

  /// Cancels the call if the client disconnects.
  package func follow(_ call: (any PendingQuery)?) {
    if isOpen, let call { pending = call }
  }

  /// Sends a write to the servers and passes on its result.
  ///
  /// - Parameter other: the namespace to write to; nil for the request's namespace.
  package func write<Request: WriteRequest>(
    _ request: Request, in other: Scope? = nil, datacenter: String,
    _ answer: @escaping @Sendable (Request.Reply) -> Void
  ) {
    delegatesToServers()
    api.backend.write(request, in: other ?? scope, datacenter: datacenter, token: token, on: loop) { [self] result in
      switch result {
      case .success(let value):
        traceCall(Request.method, "write", nil, isError: false)
        answer(value)
      case .failure(let error):
        traceCall(Request.method, "write", nil, isError: true)
        fail(HTTPError(error))
      }
    }
  }

  /// Logs a completed RPC at level trace.
  private func traceCall(_ method: String, _ kind: String, _ options: QueryOptions?, isError: Bool) {
    guard LogOutput.shared.wants(.trace) else { return }
    LogOutput.shared.log(
      .trace, "agent.server", "rpc_server_call",
      [
        "allow_stale": String(options?.consistency == .stale), "blocking": String((options?.minIndex ?? 0) > 0),
        "errored": String(isError), "method": method, "request_type": kind,
      ])
  }

  /// The query metadata for the response headers.
  package func meta<Reply>(_ answer: Answer<Reply>, _ options: QueryOptions, isStreamed: Bool = false) -> QueryMeta {
    var meta = QueryMeta()
    meta.index = answer.index
    meta.lastContact = answer.lastContactMilliseconds
    meta.knownLeader = answer.knownLeader && !isStreamed
    meta.isStreamed = isStreamed
    meta.lastGoodAge = answer.lastGoodAge
    if showsConsistency { meta.consistency = QueryMeta.Consistency(options.consistency) }
    return meta
  }

  package func head<Reply>(_ answer: Answer<Reply>, _ options: QueryOptions, isStreamed: Bool = false) -> ResponseHead {
    var head = head(meta: meta(answer, options, isStreamed: isStreamed))
    head.isFiltered = answer.isFiltered
    return head
  }

  /// The head of a successful response, including the cache headers.
  package func head(meta: QueryMeta? = nil) -> ResponseHead {
    var head = ResponseHead(.ok, .json, meta: meta)
    switch cacheNote {
    case nil: break
    case .miss: head.headers.append(("X-Cache", "MISS"))
    case .hit(let age):
      head.headers.append(("X-Cache", "HIT"))
      head.headers.append(("Age", String(age)))
    }
    return head
  }
}

extension QueryMeta.Consistency {
  package init(_ consistency: QueryOptions.Consistency) {
    self =
      switch consistency {
      case .leaseBased: .leader
      case .consistent: .consistent
      case .stale: .stale
      }
  }
}
