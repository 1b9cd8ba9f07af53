import Logging
package import Model
package import NIOCore
package import ProconsulKernel
import ProconsulRPCFraming
import ProconsulRaft
package import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// The datacenter's servers as one backend: executes a request on this agent's own server or forwards it to another one
/// (wire/rpc.md, section 7.1).
///
///     stale read  ──▶ this server, once it has caught up with a leader
///     other       ──▶ the leader; held for a while if there is none
///     client      ──▶ one of the servers, always the same until it fails or loses the leader (`ServerMonitor`);
///                     a busy client calls the leader itself (`LeaderShortcut`)
package final class ClusterBackend: Sendable {
  package let datacenter: String
  /// Nil on client agents.
  package let server: ServerNode?
  package let client: RPCClient
  /// The gRPC connections to servers.
  package let streams: StreamConnections
  /// The servers that a client uses; unused on servers.
  package let servers: ServerList
  /// How long requests are held without a leader (`performance.rpc_hold_timeout`).
  let holdTimeout: TimeAmount
  let monitor: ServerMonitor
  let replies = ReplyDecoder()
  let clientView = Mutex(ClusterView())
  /// This agent's gossip, once it runs.
  package let gossip = GossipHandle()

  /// The backend of a server.
  package init(_ server: ServerNode, client: RPCClient, holdTimeout: TimeAmount = .seconds(7)) {
    datacenter = server.datacenter
    self.server = server
    self.client = client
    streams = StreamConnections(group: client.group, settings: client.settings)
    let servers = ServerList()
    self.servers = servers
    self.holdTimeout = holdTimeout
    monitor = ServerMonitor(client: client, servers: servers, members: server.members)
    server.raft.observeLeader { [users = servers.users] leader in
      guard let leader else { return }
      // A former leader that is cut off or stuck would keep forwarded calls until they time out.
      for former in users.servers where former.datacenter.isEmpty && former.address != leader.address {
        users.evict(from: former)
      }
    }
    server.secondary?.connect(self)
    server.comparer.connect { [weak self] address in
      guard let self else { throw RPCError.shutDown }
      return try await ask(address, StateHashes.method, DCSpecificRequest(), on: client.anyLoop)
    }
    var indexes = CatchUp.Indexes(applied: { [raft = server.raft] in raft.appliedIndex }) { [weak self] done in
      if let self { leaderIndex(done) } else { done(nil) }
    }
    // With namespaces, even requests that the leader would authorize need their token here, for its namespace.
    indexes.isWaitingForState = { [weak server, hasTenancy] in
      server.map { !$0.answersStaleReads && (hasTenancy || $0.raft.leader != nil) } ?? false
    }
    server.catchUp.connect(indexes)
  }

  /// The backend of a client.
  package init(datacenter: String, servers: ServerList, client: RPCClient, holdTimeout: TimeAmount = .seconds(7)) {
    self.datacenter = datacenter
    server = nil
    self.client = client
    streams = StreamConnections(group: client.group, settings: client.settings)
    self.servers = servers
    self.holdTimeout = holdTimeout
    monitor = ServerMonitor(client: client, servers: servers, members: nil)
  }

  // MARK: Destinations

  /// - Parameter tried: servers of another datacenter that have already failed this request.
  func destination(of requirements: RouteRequirements, tried: Set<String> = []) -> Destination {
    guard let server else {
      let needsLeader = isOwn(requirements.datacenter) && !requirements.isStale && !requirements.isForAnyServer
      return (needsLeader ? servers.forLeaderCall() : servers.first).map { .server($0) } ?? .refused(.noServers)
    }
    if !isOwn(requirements.datacenter) { return destination(in: requirements.datacenter, server, tried: tried) }
    if requirements.isForAnyServer || server.isLeader || (requirements.isStale && server.answersStaleReads) {
      return .local
    }
    guard let leader = server.raft.leader, leader.id != server.raftID else { return .unavailable(.noLeader) }
    return .server(leader.address)
  }

  /// "" means this datacenter.
  func isOwn(_ datacenter: String) -> Bool { datacenter.isEmpty || datacenter == self.datacenter }

  /// Whether a server forwards the request to another datacenter, whose servers hold it while they have no leader.
  func isForOtherDatacenter(_ requirements: RouteRequirements) -> Bool {
    server != nil && !isOwn(requirements.datacenter)
  }

  /// A server of another datacenter, which forwards to its own leader. Prefers servers that are alive in gossip, but falls back
  /// to failed ones, which may have returned unnoticed.
  private func destination(in datacenter: String, _ server: ServerNode, tried: Set<String>) -> Destination {
    let all = server.members.candidates(in: datacenter)
    if all.isEmpty { return .refused(.noPathToDatacenter(datacenter)) }
    let untried = all.filter { !tried.contains($0.rpcAddress) }
    let alive = servers.preferred(among: untried.filter { $0.status == .alive }.map(\.rpcAddress))
    guard let other = alive.randomElement() ?? untried.randomElement()?.rpcAddress else {
      return .refused(.datacenterUnreachable(datacenter))
    }
    return .server(other)
  }

  /// Deprioritises servers that failed.
  func recordFailure(_ error: RouteError, at destination: Destination) {
    guard server == nil, case .server(let address) = destination, case .remote(let error) = error else { return }
    switch error {
    case .connecting, .broken, .timeout:
      ServerMetrics.callsFailed.increment()
      servers.failed(address)
    case .remote(let error):
      switch error.meaning {
      case .noLeader, .shuttingDown, .rateLimited(elsewhere: true), .overloaded(elsewhere: true):
        servers.failed(address)
      default: break
      }
    case .malformed, .rateLimited, .shutDown: break
    }
  }

  /// Executes a request on this server or another. `completion` runs on `loop`.
  func route<Value: Sendable>(
    _ requirements: RouteRequirements, on loop: any EventLoop, _ completion: @escaping RoutedCall<Value>.Completion,
    local: @escaping RoutedCall<Value>.Local, remote: @escaping RoutedCall<Value>.Remote
  ) -> (any PendingQuery)? {
    let destination = destination(of: requirements)
    guard destination == .local else {
      // Requests executed here are subject to the limits of `ServerNode`.
      if let server, !server.limiter.allows(requirements.isRead ? .read : .write, requirements.method) {
        completion(.failure(.local(.rateLimited(elsewhere: true))))
        return nil
      }
      if isForOtherDatacenter(requirements), requirements.isRead {
        ServerMetrics.crossDatacenter.increment(requirements.datacenter)
      }
      let call = RoutedCall(requirements, self, on: loop, completion, local: local, remote: remote)
      call.start()
      return call
    }
    // Fast path on a leader. Only a loss of leadership requires a `RoutedCall`.
    let isClient = server == nil
    return local { result in
      let result = result.mapError { RouteError.local($0) }
      if case .failure(let error) = result, error.allowsRetry(of: requirements, byClient: isClient) {
        RoutedCall(requirements, self, on: loop, completion, local: local, remote: remote).resume(
          after: error, at: destination)
      } else {
        completion(result)
      }
    }
  }

  /// Executes a received request. `argument` is sent if the request has to be forwarded (see `forwarded`).
  ///
  /// - Parameter shortened: the argument of a blocking query with another wait, for when part of it has passed.
  func route(
    _ requirements: RouteRequirements, _ argument: RPCArgument,
    shortened: (@Sendable (GoDuration) -> RPCArgument)? = nil, on loop: any EventLoop,
    _ completion: @escaping RPCMethods.Completion,
    local: @escaping RoutedCall<ByteBuffer>.Local
  ) -> (any PendingQuery)? {
    route(requirements, on: loop, { completion($0.mapError(\.failure)) }, local: local) { [self] address, done in
      let argument = requirements.remainingWait.flatMap { shortened?($0) } ?? argument
      return client.call(requirements.method, argument, to: address, timeout: timeout(of: requirements), on: loop, done)
    }
  }

  /// Timeout of a forwarded request; nil for the default.
  private func timeout(of requirements: RouteRequirements) -> TimeAmount? {
    requirements.blockingTime.map { $0 + holdTimeout }
  }
}

extension ClusterBackend: Backend {
  package var leaderSilence: GoDuration? { if let server { server.leaderSilence } else { monitor.leaderSilence } }

  @discardableResult
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard options.consistency == .stale, options.maxStale > .zero else {
      return read(query, options, on: loop, completion)
    }
    let handle = ReplaceableQuery()
    let requirements = RouteRequirements(Query.method, options)
    let first = read(query, options, on: loop) { [self] result in
      guard case .success(let answer) = result, answer.isOlder(than: options.maxStale) else {
        return completion(result)
      }
      var fresh = requirements.continuing(options)
      fresh.consistency = .leaseBased
      handle.replace(by: read(query, fresh, on: loop, completion))
    }
    handle.begin(with: first)
    return handle
  }

  private func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard server?.secondary == nil else { return readInSecondary(query, options, on: loop, completion) }
    return readAsRequested(query, options, on: loop, completion)
  }

  /// Not inlined, like `routed`: each generic type in a function costs a lookup at its start, also on paths that do not use it.
  @inline(never)
  private func readInSecondary<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard let (redirected, remoteOptions) = forPrimary(query, options) else {
      return readAsRequested(query, options, on: loop, completion)
    }
    return routed(redirected, RouteRequirements(Query.method, remoteOptions), remoteOptions, on: loop, completion)
  }

  private func readAsRequested<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    let requirements = RouteRequirements(Query.method, options)
    // Fast path for requests that this server can answer.
    if let server, case .local = destination(of: requirements) {
      return server.query(query, options, on: loop) { [self] result in
        guard case .failure(.noLeader) = result else { return completion(result) }
        _ = routed(query, requirements, options, on: loop, completion)
      }
    }
    return routed(query, requirements, options, on: loop, completion)
  }

  @inline(never)
  private func routed<Query: ReadQuery>(
    _ query: Query, _ requirements: RouteRequirements, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    if Query.usesGRPC, let query = query as? any GRPCQuery {
      return routed(overGRPC: query, requirements.continuing(options), on: loop) { completion($0.flatMap(Self.typed)) }
    }
    let offer = options.held.flatMap { knowsOwnFields(options.datacenter) ? ReplyDecoder.Offer($0) : nil }
    return route(
      requirements, on: loop,
      { [replies] (result: Result<ReadOutcome, RouteError>) in
        Self.complete(Query.self, result, replies, offer, on: loop, completion)
      },
      local: { [server] done in
        guard let server else {
          done(.failure(.noServers))
          return nil
        }
        return server.query(query, requirements.continuing(options), on: loop) { done($0.map { .evaluated($0) }) }
      },
      remote: { [self] address, done in
        client.call(
          requirements.method, argument(of: query, requirements.continuing(options), offer), to: address,
          timeout: timeout(of: requirements), on: loop
        ) { result in
          // Some results are sent as errors.
          if case .failure(.remote(let error)) = result, let answer = Self.answer(to: Query.self, error: error.text) {
            return done(.success(.evaluated(answer)))
          }
          done(result.map { .received($0) })
        }
      })
  }

  /// Consul's servers are sent no field that they do not know.
  private func knowsOwnFields(_ datacenter: String) -> Bool { !servers.includesConsul && isOwn(datacenter) }

  /// The result of a routed read. It is not generic, so that routing needs no type metadata at run time.
  private enum ReadOutcome: Sendable {
    case received(ByteBuffer)
    /// An `Answer` to the query.
    case evaluated(any Sendable)
  }

  private func argument<Query: ReadQuery>(
    of query: Query, _ options: QueryOptions, _ offer: ReplyDecoder.Offer?
  ) -> RPCArgument {
    var request = query.request
    var sent = RPCQueryOptions(options)
    sent.filter = request.options.filter
    sent.wantsDigest = offer != nil
    if let held = offer?.held { sent.heldDigest = held.digest }
    if let held = options.heldAccessIndex, knowsOwnFields(options.datacenter) {
      sent.wantsAccessIndex = true
      sent.heldAccessIndex = held
    }
    if request.datacenter.isEmpty || !isOwn(options.datacenter) { request.datacenter = options.datacenter }
    if !isOwn(request.datacenter) { sent.token = tokenForOtherDatacenter(options.token) }
    sent.knowsNamespaces = client.settings.hasTenancy && !servers.includesConsul
    request.options = sent
    return argument(request).in(options.scope)
  }

  @inline(never)
  private static func answer<Query: ReadQuery>(to query: Query.Type, error: String) -> (any Sendable)? {
    Query.reply(error: ErrorChain(error)).map { Answer(value: $0, index: .max) }
  }

  private static func complete<Query: ReadQuery>(
    _ query: Query.Type, _ result: Result<ReadOutcome, RouteError>, _ replies: ReplyDecoder,
    _ offer: ReplyDecoder.Offer?,
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) {
    switch result {
    case .failure(let error): completion(.failure(error.serverError))
    case .success(.evaluated(let answer)):
      guard let answer = answer as? Answer<Query.Reply> else { preconditionFailure("an answer to another query") }
      completion(.success(answer))
    case .success(.received(let body)) where body.readableBytes <= LongReplies.bytes:
      completion(replies.answer(to: query, body, offer, on: loop))
    case .success(.received(let body)):
      LongReplies.work(isLong: true, on: loop, { replies.answer(to: query, body, offer, on: loop) }, completion)
    }
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    let requirements = RouteRequirements(
      write: Request.method, datacenter: executingDatacenter(of: request, in: scope, datacenter))
    guard let server, case .local = destination(of: requirements) else {
      return routed(request, in: scope, requirements, token: token, on: loop, completion)
    }
    server.write(request, in: scope, datacenter: "", token: token, on: loop) { [self] result in
      guard case .failure(.noLeader) = result else { return completion(result) }
      routed(request, in: scope, requirements, token: token, on: loop, completion)
    }
  }

  private func routed<Request: WriteRequest>(
    _ request: Request, in scope: Scope, _ requirements: RouteRequirements, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    if Request.usesGRPC, let request = request as? any GRPCWrite {
      return routed(overGRPC: request, in: scope, token: token, on: loop) { completion($0.flatMap(Self.typed)) }
    }
    let datacenter = requirements.datacenter
    _ = route(
      requirements, on: loop,
      { (result: Result<Request.Reply, RouteError>) in completion(result.mapError(\.serverError)) },
      local: { [server] done in
        guard let server else {
          done(.failure(.noServers))
          return nil
        }
        server.write(request, in: scope, datacenter: "", token: token, on: loop, done)
        return nil
      },
      remote: { [self] address, done in
        var arguments = request.request
        arguments.datacenter = datacenter
        arguments.token = isOwn(datacenter) ? token : tokenForOtherDatacenter(token)
        return client.call(Request.method, argument(arguments).in(scope), to: address, on: loop) { result in
          done(result.flatMap { Self.reply(to: request, $0) })
        }
      })
  }

  private static func typed<Value>(_ value: any Sendable) -> Result<Value, ServerError> {
    (value as? Value).map { .success($0) } ?? .failure(.rejected("the server has answered another request"))
  }

  private static func reply<Request: WriteRequest>(
    to request: Request, _ body: ByteBuffer
  ) -> Result<Request.Reply, RPCError> {
    do throws(MessagePackError) {
      return .success(request.reply(try Request.Response(decoding: body)))
    } catch {
      return .failure(.malformed("\(error)"))
    }
  }
}

extension ClusterBackend {
  package var hasTenancy: Bool { client.settings.hasTenancy }
}
