import Basics
package import Model
package import NIOCore
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulTelemetry
import Synchronization

extension ServerNode: Backend {
  package var datacenter: String { settings.datacenter }
  package var datacenters: [String] { [settings.datacenter] }
  package var leaderAddress: String { raft.leader?.address ?? "" }
  package var peerAddresses: [String] {
    let known = raft.configuration.servers.servers.map(\.address)
    // Servers that want to bootstrap a cluster ask for this. After the loss of a log the cluster exists, although its peers are
    // unknown here.
    return known.isEmpty && raft.isIncomplete ? [raft.options.address] : known
  }

  @discardableResult
  package func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    guard isLocal(options.datacenter) else {
      completion(.failure(.noPathToDatacenter(options.datacenter)))
      return nil
    }
    if Query.needsMesh, !hasMesh {
      completion(.failure(.meshDisabled))
      return nil
    }
    // A client agent looks up a token for a request that it authorizes itself.
    if Query.self == TokenRead.self, query.isOpen, let tokens,
      store.current.aclTokenRow(secret: Secret(options.token)) != nil
    {
      tokens.settings.usage?.noteResolved(options.token)
    }
    if !query.isOpen, let access, !access.knows(options.token) {
      let handle = DeferredQuery()
      access.find(options.token, on: loop) { [self] in
        handle.begin { admit(query, options, on: loop, completion) }
      }
      return handle
    }
    return admit(query, options, on: loop, completion)
  }

  @inline(__always)
  private func admit<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    switch admission(of: options.token, to: Query.method) {
    case .now: return execute(query, options, on: loop, completion)
    case .after(let wait):
      let handle = DeferredQuery()
      loop.scheduleTask(in: wait) { handle.begin { self.execute(query, options, on: loop, completion) } }
      return handle
    case .refused:
      completion(.failure(.throttled))
      return nil
    }
  }

  private func admission(of token: String, to method: String) -> ThrottleEnforcer.Admission {
    guard throttles.isActive, let accessor = accessor(of: token) else { return .now }
    return throttles.admit(.token(accessor: accessor.folded), to: method)
  }

  /// The accessor ID of a token; nil without ACLs, or if this server does not know the token.
  package func accessor(of token: String) -> String? {
    guard let access, access.knows(token) else { return nil }
    return try? access.authorizer(for: token).accessorID
  }

  /// Calls `done` once the token is resolved: immediately, unless only the leader or the primary datacenter has the token.
  package func whenResolved(_ token: String, on loop: any EventLoop, _ done: @escaping @Sendable () -> Void) {
    guard let access, !access.knows(token) else { return done() }
    access.find(token, on: loop, done)
  }

  private func execute<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    if Query.needsLocalTokens, let secondary, !secondary.allowsLocalTokens {
      completion(.failure(ForwardingContext.needsTokenReplication))
      return nil
    }
    guard limiter.allows(.read, Query.method) else {
      completion(.failure(.rateLimited(elsewhere: true)))
      return nil
    }
    ServerMetrics.query.increment()
    let facts = facts
    if let refusal = query.refusal(by: facts) {
      completion(.failure(refusal))
      return nil
    }
    let query = query.with(facts)
    switch options.consistency {
    case .stale:
      guard answersStaleReads else {
        completion(.failure(.noLeader))
        return nil
      }
      if let claimed = query.claimedIndex, claimed > raft.lastIndex, !isLeader {
        return readAfterCatchingUp(query, options, on: loop, completion)
      }
      return read(query, options, on: loop, completion)
    case .leaseBased, .consistent:
      // A new leader knows the committed state only after an entry of its own term is applied (Raft paper, section 8).
      guard isLeader else {
        completion(.failure(.noLeader))
        return nil
      }
      if options.consistency == .consistent { return readVerified(query, options, on: loop, completion) }
      return read(query, options, on: loop, completion)
    }
  }

  /// Only the leader can tell whether this server is behind the caller, or the caller's index is from another cluster.
  @inline(never)
  private func readAfterCatchingUp<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery {
    let handle = DeferredQuery()
    catchUp.run { [self] leadersLastIndex in
      loop.execute {
        var facts = self.facts
        facts.isBeyondLog = { $0 > leadersLastIndex ?? .max }
        handle.begin { [facts] in self.read(query.with(facts), options, on: loop, completion) }
      }
    }
    return handle
  }

  private var facts: ServerContext {
    var facts = ServerContext(
      datacenter: settings.datacenter, components: leaderTasks.components)
    facts.isBeyondLog = { [self] in isLeader && $0 > raft.lastIndex }
    return facts
  }

  private func isLocal(_ datacenter: String) -> Bool { datacenter.isEmpty || datacenter == settings.datacenter }

  private func read<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    let access = query.isOpen ? nil : requestAccess(options.token, in: options.scope)
    let completion = query.needsRefining ? refining(query, options, on: loop, completion) : completion
    guard options.minIndex == 0 else { return block(query, options, access: access, on: loop, completion) }
    do throws(ServerError) {
      let start = Query.duration == nil ? 0 : MetricClock.now
      let snapshot = store.current
      var answer = try query.immediateAnswer(snapshot, in: options.scope, for: try access?.reader())
      Query.duration?.record(since: start)
      // The snapshot was taken before the token was resolved, so its access index is not ahead of the permissions.
      if options.heldAccessIndex != nil { answer.accessIndex = snapshot.accessIndex }
      completion(.success(withMetadata(answer)))
    } catch {
      completion(.failure(error))
    }
    return nil
  }

  @inline(never)
  private func block<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, access: RequestAuthorization?, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    guard settings.overload?.admitsWatch(beside: ServerMetrics.blockingQueries.value) ?? true else {
      completion(.failure(.overloaded(elsewhere: true)))
      return nil
    }
    let woken: @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void = { [self] result in
      // Leadership may have ended while the query waited; it then goes to the new leader.
      let isAllowed = options.consistency == .stale ? answersStaleReads : isLeader
      completion(isAllowed ? result.map { withMetadata($0) } : .failure(.noLeader))
    }
    let blocking = BlockingQuery(
      query, in: options.scope, store: store, minIndex: options.minIndex, heldAccessIndex: options.heldAccessIndex,
      access: access, turns: watchTurns, on: loop, completion: woken)
    let timeout = BlockingTime.timeout(options.maxTime)
    if loop.inEventLoop { blocking.start(timeout: timeout) } else { loop.execute { blocking.start(timeout: timeout) } }
    return blocking
  }

  /// Wraps `completion` so that results are first refined off the event loop.
  @inline(never)
  private func refining<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void {
    { [store, overload = settings.overload] result in
      guard case .success(let answer) = result else { return completion(result) }
      let state = store.current.in(options.scope)
      FilterThreads.run(for: [options.token, Query.method], overload, on: loop, then: completion) {
        Result { () throws(ServerError) in
          var refined = answer
          refined.value = try query.refine(answer.value, in: state)
          return refined
        }
      }
    }
  }

  /// The permissions of a request's token; nil without ACLs.
  package func requestAccess(_ token: String, in scope: Scope) -> RequestAuthorization? {
    guard let tokens, let access else { return nil }
    return RequestAuthorization(token, in: scope, access, listsKeysByPolicy: tokens.settings.listsKeysByPolicy)
  }

  /// Adds the server's contact with the leader to an answer.
  func withMetadata<Reply>(_ answer: Answer<Reply>) -> Answer<Reply> {
    if isLeader || !answer.knownLeader { return answer }
    let contact = raft.leaderContact
    var answer = answer
    answer.knownLeader = contact.isKnown
    answer.lastContactMilliseconds = contact.age.map { UInt64($0.wholeMilliseconds) } ?? 0
    return answer
  }

  package var leaderSilence: GoDuration? {
    guard !isLeader, let age = raft.leaderContact.age, age > LeaderSilence.limit else { return nil }
    return GoDuration(age)
  }

  /// Whether this server may answer stale reads. Between its start and first catching up with a leader, its state may
  /// be empty or arbitrarily old, even if it knows the leader.
  package var answersStaleReads: Bool {
    if comparedState.isSuspended { return false }
    if hasCaughtUp.isSet { return true }
    guard raft.hasCaughtUpAsFollower else { return false }
    hasCaughtUp.set()
    return true
  }

  /// A linearizable read: a quorum confirms this server's leadership before the state is read (Raft paper, section 8).
  @inline(never)
  private func readVerified<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery? {
    let handle = DeferredQuery()
    let start = MetricClock.now
    ServerMetrics.verifyLeader.increment()
    confirmations.confirm(on: loop) { result in
      ServerMetrics.consistentRead.record(since: start)
      if case .failure(let error) = result { return completion(.failure(ServerError(error))) }
      handle.begin { self.read(query, options, on: loop, completion) }
    }
    return handle
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    guard isLocal(datacenter) else { return completion(.failure(.noPathToDatacenter(datacenter))) }
    guard isLeader else { return completion(.failure(.noLeader)) }
    guard limiter.allows(.write, Request.method) else {
      return completion(.failure(.rateLimited(elsewhere: false)))
    }
    whenResolved(token, on: loop) { [self] in
      switch admission(of: token, to: Request.method) {
      case .now: prepare(request, in: scope, token: token, on: loop, completion)
      case .after(let wait):
        loop.scheduleTask(in: wait) { [self] in
          guard isLeader else { return completion(.failure(.noLeader)) }
          prepare(request, in: scope, token: token, on: loop, completion)
        }
      case .refused: completion(.failure(.throttled))
      }
    }
  }

  @inline(never)
  private func prepareInTurn<Request: WriteRequest>(
    _ request: Request, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    let finish = { @Sendable [turns] (result: Result<Request.Reply, ServerError>) in
      turns.finished()
      completion(result)
    }
    let isQueued = turns.add(on: loop) { [self] in
      guard isLeader else { return finish(.failure(.noLeader)) }
      prepare(request, in: scope, token: token, hasTurn: true, on: loop, finish)
    }
    if !isQueued { completion(.failure(.overloaded(elsewhere: false))) }
  }

  private func prepare<Request: WriteRequest>(
    _ request: Request, in scope: Scope, token: String, hasTurn: Bool = false, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    if request.waitsForItsTurn, !hasTurn {
      return prepareInTurn(request, in: scope, token: token, on: loop, completion)
    }
    let start = MetricClock.now
    do throws(ServerError) {
      let prepared = try request.authorized(writeContext(token: token, in: scope))
      guard request.fence != nil, case .command = prepared else {
        return execute(request, in: scope, prepared, since: start, on: loop, completion)
      }
      let isQueued = syncQueue.add(on: loop) { [self] in
        execute(request, in: scope, prepared, since: start, on: loop) { [syncQueue] result in
          syncQueue.finished()
          completion(result)
        }
      }
      if !isQueued {
        settings.overload?.refused(.writes)
        completion(.failure(.overloaded(elsewhere: false)))
      }
    } catch {
      if error.isRefusal, let sync = request as? Fenced<CatalogRegister>, sync.epoch != nil {
        blockedRegistrations.add(sync.arguments, in: scope)
      }
      completion(.failure(error))
    }
  }

  private func execute<Request: WriteRequest>(
    _ request: Request, in scope: Scope, _ prepared: PreparedWrite<Request.Reply>, since start: UInt64,
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    switch prepared {
    case .immediate(let reply):
      Request.duration?.record(since: start)
      completion(.success(reply))
    case .command(let command, let reply):
      let command = command.in(scope)
      if let refusal = refusal(of: command) { return completion(.failure(refusal.serverError)) }
      let overload = command.body.isEssential ? nil : settings.overload
      let admitted = overload?.admitWrite()
      if overload != nil, admitted == nil { return completion(.failure(.overloaded(elsewhere: false))) }
      let span = Tracer.shared.step("raft.apply", .internal)
      propose(command, behind: request.fence, on: loop) { result in
        if let admitted { overload?.writeFinished(admitted) }
        span?.end(["rpc.method": Request.method, "raft.index": String((try? result.get())?.index ?? 0)], with: result)
        Request.duration?.record(since: start)
        let answer = Self.answer(result, reply)
        loop.execute { completion(answer) }
      }
    case .asynchronous(let begin):
      begin { [self] result in
        loop.execute {
          switch result {
          case .success(let prepared): self.execute(request, in: scope, prepared, since: start, on: loop, completion)
          case .failure(let error): completion(.failure(error))
          }
        }
      }
    }
  }

  /// The namespaces and partitions that recently had a write rejected for exceeding their write rate.
  package var throttledTenants: [Tenant] { writeRates.withLock { $0.throttled(now: MonotonicClock.now()) } }

  /// Keeps commands out of the log that their namespace would reject anyway, and enforces the namespace's write rate.
  private func refusal(of command: Command) -> NamespaceRefusal? {
    if command.writtenScopes.isEmpty { return nil }
    let state = store.current
    return writeRates.withLock { rates in
      do throws(NamespaceRefusal) {
        try rates.admit(command, in: state, now: MonotonicClock.now())
        return nil
      } catch {
        return error
      }
    }
  }

  private static func answer<Reply>(
    _ result: Result<Applied, RaftError>, _ reply: (CommandResult) throws(ServerError) -> Reply
  ) -> Result<Reply, ServerError> {
    switch result {
    case .failure(let error): return .failure(ServerError(error))
    case .success(let applied):
      let result = applied.result as? CommandResult ?? .done
      if case .failed(let error) = result, error.isNamespaceRefusal { return .failure(error) }
      do throws(ServerError) {
        return .success(try reply(result))
      } catch {
        return .failure(error)
      }
    }
  }

  package func writeContext(token: String, in scope: Scope) -> WriteContext {
    var context = WriteContext(
      state: store.current.in(scope), datacenter: settings.datacenter, components: leaderTasks.components(in: scope))
    context.access = requestAccess(token, in: scope)
    context.hasTenancy = settings.hasTenancy
    if let secondary {
      context.primaryDatacenter = secondary.primary.name
      context.allowsLocalTokens = secondary.allowsLocalTokens
    }
    context.current = { [store] in store.current.in(scope) }
    context.allServersKnow = { [members] feature in
      members.outdatedPeers.allSatisfy { feature.isKnown(to: $0.software) }
    }
    context.now = WallClock.now()
    context.hasMesh = hasMesh
    return context
  }
}

extension AuthorizerResolver {
  /// `done` runs on `loop`.
  fileprivate func find(_ token: String, on loop: any EventLoop, _ done: @escaping @Sendable () -> Void) {
    find(token) { loop.execute(done) }
  }
}

/// A query that starts after an asynchronous step, such as verifying leadership.
private final class DeferredQuery: PendingQuery {
  private enum State {
    case verifying
    case waiting(any PendingQuery)
    case cancelled
  }
  private let state = Mutex(State.verifying)

  /// Runs `start` unless the query was cancelled.
  func begin(_ start: () -> (any PendingQuery)?) {
    if case .cancelled = state.withLock({ $0 }) { return }
    guard let inner = start() else { return }
    let isCancelled = state.withLock {
      if case .cancelled = $0 { return true }
      $0 = .waiting(inner)
      return false
    }
    if isCancelled { inner.cancel() }
  }

  func cancel() {
    let before = state.withLock {
      let before = $0
      $0 = .cancelled
      return before
    }
    if case .waiting(let inner) = before { inner.cancel() }
  }
}
