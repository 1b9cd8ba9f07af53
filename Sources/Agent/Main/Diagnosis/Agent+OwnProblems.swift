import Model
import NIOCore
import NIOPosix
import ProconsulAuthorization
import ProconsulEnrollment
import ProconsulGossip
import ProconsulKernel
import ProconsulLastGood
import ProconsulOperator
import ProconsulRPC
import ProconsulRPCFraming
import ProconsulServer
import Synchronization

// The responding side of the roll call: an agent finds out whether it can work with the servers.

extension Agent {
  /// An agent that has just started may still be waiting for its certificate or its first connection.
  private static let startingTime = Duration.seconds(3)

  /// Runs until the task is cancelled.
  func answerRollCalls() async {
    // Queries that arrive together share one result, so that no number of them causes a flood of handshakes.
    var latest: (problems: [AgentProblem], until: ContinuousClock.Instant) = ([], .now + Self.startingTime)
    for await query in pools.queries.stream where query.name == AgentProblem.rollCall {
      if query.source == nodeName { continue }
      let size = members.datacenterSize
      if latest.until < .now {
        let isInSample = isServer || Int.random(in: 0..<max(size, 1)) < GossipPools.rollCallSample
        latest = (await ownProblems(triesConnecting: isInSample), .now + .milliseconds(100))
      }
      guard size <= GossipPools.rollCallSample || !latest.problems.isEmpty else { continue }
      let payload = ByteBuffer.messagePack(Array(latest.problems.prefix(3)))
      try? await pools.lan?.respond(to: query, payload: Array(payload.readableBytesView))
    }
  }

  /// - Parameter triesConnecting: whether to open new connections, instead of relying on the routine probes.
  func ownProblems(triesConnecting: Bool) async -> [AgentProblem] {
    let servers = serversToTry
    async let lacksToken = isAgentTokenUnknown()
    let trials = triesConnecting ? await cluster.backend.tryConnecting(to: Array(servers.keys), on: group.next()) : nil
    let routine = cluster.backend.probeFailures
    let failures = (trials ?? routine).sorted { $0.key < $1.key }.compactMap { address, reason in
      servers[address].map { AgentProblem(reason, server: AgentProblem.name(ofServer: $0)) }
    }
    let hasNoConnection = !routine.isEmpty || cluster.backend.servers.addresses.isEmpty
    if !isServer, hasNoConnection, failures.count == servers.count, let failure = failures.mostTelling {
      return [AgentProblem(failure.cause, detail: failure.detail)]
    }
    var problems = trials == nil ? [] : failures
    if let failure = findings.credentialsFailure.withLock({ $0 }) {
      problems.insert(AgentProblem(.credentials, detail: failure), at: 0)
    }
    if await lacksToken { problems.insert(AgentProblem(.token), at: 0) }
    if lastGood?.status?.isReplaced == true { problems.insert(AgentProblem(.otherCluster), at: 0) }
    return problems
  }

  /// On a client agent, why it reaches none of its servers, according to the routine probes.
  var cutOffProblem: AgentProblem? {
    let (addresses, failures) = (cluster.backend.servers.addresses, cluster.backend.probeFailures)
    guard !isServer, addresses.allSatisfy(failures.keys.contains) else { return nil }
    return addresses.compactMap { failures[$0] }.map { AgentProblem($0) }.mostTelling ?? AgentProblem(.noServer)
  }

  /// The names of the other live servers, by address. A client agent that has none tries those that it has known.
  private var serversToTry: [String: String] {
    let others = members.servers.filter { $0.id != nodeID && $0.status != .left }
    let alive = others.filter { $0.status == .alive }
    var named = (alive.isEmpty && !isServer ? others : alive).map { ($0.rpcAddress, $0.name) }
    if named.isEmpty, !isServer { named = (enrollment.current?.grant?.servers ?? []).map { ($0.rpc, $0.rpc) } }
    return Dictionary(named) { first, _ in first }
  }

  /// False if the servers do not say so within a second.
  private func isAgentTokenUnknown() async -> Bool {
    let token = credentials.agent
    // The servers of a secondary datacenter may have to ask the primary.
    let resolver: (any AuthorizerResolver)? = server?.secondary == nil ? access : server?.access
    guard let access = resolver, !token.isEmpty, cluster.backend.probeFailures.isEmpty else { return false }
    let loop = group.next()
    let isCurrent = loop.makePromise(of: Bool.self)
    let deadline = loop.scheduleTask(in: .seconds(1)) { isCurrent.succeed(false) }
    defer { deadline.cancel() }
    Task {
      if await server?.catchUpWithLeader() == false { return isCurrent.succeed(false) }
      if access.knows(token) { isCurrent.succeed(true) } else { access.find(token) { isCurrent.succeed(true) } }
    }
    guard (try? await isCurrent.futureResult.get()) == true else { return false }
    do throws(AccessControlError) {
      _ = try access.authorizer(for: token)
      return false
    } catch {
      return error == .notFound
    }
  }
}

extension [AgentProblem] {
  /// A server that rejects the agent says more than one that is down.
  fileprivate var mostTelling: AgentProblem? { first { $0.cause != .unreachable } ?? first }
}
