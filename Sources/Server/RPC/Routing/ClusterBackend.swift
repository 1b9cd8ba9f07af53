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
  /// Nil for a client that has no gossip.
  let members: MemberTable?
  let replies = ReplyDecoder()
  let clientView = Mutex(ClusterView())
  /// This agent's gossip, once it runs.
  package let gossip = GossipHandle()

  /// The backend of a server.
  package init(_ server: ServerNode, client: RPCClient, holdTimeout: TimeAmount = .seconds(7)) {
    datacenter = server.datacenter
    self.server = server
    members = server.members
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
    // With namespaces, this server must resolve the token to find its namespace, even for requests that the leader
    // authorizes.
    indexes.isWaitingForState = { [weak server, hasTenancy] in
      server.map { !$0.answersStaleReads && (hasTenancy || $0.raft.leader != nil) } ?? false
    }
    server.catchUp.connect(indexes)
  }

  /// The backend of a client.
  package init(
    datacenter: String, servers: ServerList, client: RPCClient, holdTimeout: TimeAmount = .seconds(7),
    members: MemberTable? = nil
  ) {
    self.datacenter = datacenter
    self.members = members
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
    case .connecting, .broken, .timeout: servers.failed(address)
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
    _ requirements: RouteRequirements, on loop: any EventLoop, _ completion: @escaping CustomCall<Value>.Completion,
    local: @escaping CustomCall<Value>.Local, remote: @escaping CustomCall<Value>.Remote
  ) -> (any PendingQuery)? {
    CustomCall(requirements, self, on: loop, completion, local: local, remote: remote).start()
  }

  /// Executes a received request. `argument` is sent if the request has to be forwarded (see `forwarded`).
  func route(
    _ requirements: RouteRequirements, _ argument: RPCArgument, on loop: any EventLoop,
    _ completion: @escaping RPCMethods.Completion, local: @escaping ReceivedOperation.Local
  ) -> (any PendingQuery)? {
    ReceivedOperation(requirements, argument, self, on: loop, completion, local: local).start()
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

  /// Not inlined, like `readOverGRPC`: each generic type in a function costs a metadata lookup on entry, even on paths
  /// that do not use the type.
  @inline(never)
  private func readInSecondary<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    let (query, options) = forPrimary(query, options) ?? (query, options)
    return readAsRequested(query, options, on: loop, completion)
  }

  private func readAsRequested<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    if Query.usesGRPC { return readOverGRPC(query, options, on: loop, completion) }
    return RoutedRead(query, options, self, on: loop, completion).start()
  }

  @inline(never)
  private func readOverGRPC<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard let query = query as? any GRPCQuery else { preconditionFailure("\(Query.method) is not a gRPC method") }
    return routed(overGRPC: query, options, on: loop) { completion($0.flatMap(Self.typed)) }
  }

  package func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    if Request.usesGRPC, let request = request as? any GRPCWrite {
      return routed(overGRPC: request, in: scope, token: token, on: loop) { completion($0.flatMap(Self.typed)) }
    }
    do throws(ServerError) {
      let datacenter = try executingDatacenter(of: request, in: scope, datacenter)
      RoutedWrite(request, in: scope, datacenter: datacenter, token: token, self, on: loop, completion).start()
    } catch {
      loop.execute { completion(.failure(error)) }
    }
  }

  private static func typed<Value>(_ value: any Sendable) -> Result<Value, ServerError> {
    (value as? Value).map { .success($0) } ?? .failure(.rejected("the server has answered another request"))
  }
}

extension ClusterBackend {
  package var hasTenancy: Bool { client.settings.hasTenancy }
}

extension AgentCache {
  /// Creates an agent's cache. Reads that the agent's own server answers bypass it.
  package convenience init(over cluster: ClusterBackend, streams: (any EventStreams)?, lastGood: (any LastGoodAnswers)?)
  {
    self.init(
      backend: cluster, streams: streams, lastGood: lastGood,
      isRemote: { [server = cluster.server] options in
        server.map { options.consistency != .stale && !$0.isLeader } ?? true
      })
  }
}
