import Basics
import Logging
import Model
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulCertificates
import ProconsulEnrollment
import ProconsulGossip
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry

/// Keeps a machine's credentials up to date: it renews the certificate, applies rotations, and finds the servers again
/// after being offline. A server reads its own state. A client agent, or a server without a leader, queries the
/// servers.
actor EnrollmentKeeper {
  private static let roundInterval = Duration.seconds(1)
  /// How often the servers are queried even if nothing seems to have changed. This restores a token that was deleted.
  private static let refreshInterval = Duration.seconds(3600)

  let agent: Agent
  let logger = LogOutput.logger("agent.enrollment")
  private let wakeUps = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let discovery: ServerDiscovery
  /// When the next request is due. The first is due immediately, because the keys may have changed while the agent was
  /// stopped.
  private var nextRefresh = ContinuousClock.now
  /// The earliest time at which a request may be sent, for any reason.
  private var earliestRefresh = ContinuousClock.now
  private var failures = 0
  private(set) var problem: (any Error)?
  /// False while the latest credentials could not be applied, for example because a configured TLS file has
  /// disappeared.
  private var usesLatestCredentials = true
  /// The `shortcomings` that have been logged.
  var loggedShortcomings: [String] = []
  private var isForgotten = false
  private var acknowledged: (revision: String, at: ContinuousClock.Instant)?
  /// The settings from the servers that a client agent started with.
  let initialSettings: AutoConfigSettings?
  private var serversBeingJoined: Set<String> = []
  /// Used only on servers.
  var ownState = OwnStateProgress()

  init(_ agent: Agent) {
    self.agent = agent
    initialSettings = agent.isServer ? nil : agent.enrollment.current?.grant?.settings
    discovery = ServerDiscovery("retry_join", agent.configuration.join.lan)
  }

  var credentials: MachineCredentials? { agent.enrollment.current }

  /// Runs until the task is cancelled, or the machine is expelled or cannot return after it was forgotten.
  func run() async {
    await withDiscardingTaskGroup { group in
      if agent.server == nil { group.addTask { await self.watchRevision() } }
      // Until a new leader has created the datacenter, nobody has its management token.
      if credentials?.foundingToken != nil { agent.server?.observeLeadership { [weak self] in self?.wake() } }
      var timer: Task<Void, any Error>?
      wake()
      for await _ in wakeUps.stream {
        timer?.cancel()
        await round()
        if credentials?.isExpelled == true || isForgotten { break }
        // In a datacenter without enrollment, a server only waits for its state to change.
        guard credentials?.grant != nil || ownState.isAdopting else { continue }
        timer = Task {
          try await Task.sleep(for: Self.roundInterval)
          wake()
        }
      }
      timer?.cancel()
      group.cancelAll()
    }
    stopWatchingState()
  }

  nonisolated func wake() { wakeUps.continuation.yield() }

  func round() async {
    do {
      if let server = agent.server { try await followState(of: server) }
      guard var held = credentials, held.grant != nil, !held.isExpelled else { return }
      held.nodeID = agent.nodeID
      await agent.enrollment.keep(held)
      if !usesLatestCredentials || (held.isServer && agent.installer.isCertificateDue) { try await take(held) }
      if needsRefresh, ContinuousClock.now >= earliestRefresh { await refresh() }
      await rememberServers()
      await acknowledge()
      if agent.server?.raft.leader != nil { note(nil) }
    } catch {
      if !Task.isCancelled { note(error) }
    }
    report()
    reportShortcomings()
  }

  /// Applies the credentials, even if they cannot be stored: a full disk must not let the certificate expire.
  func take(_ new: MachineCredentials) async throws {
    let former = credentials?.grant
    await agent.enrollment.keep(new)
    usesLatestCredentials = false
    try await NIOThreadPool.singleton.runIfActive { [agent] in try agent.use(new) }
    usesLatestCredentials = true
    guard let grant = new.grant else { return }
    if grant.revision != former?.revision, !grant.awaitsAcknowledgement { agent.localSnapshots?.request() }
    if !new.isServer, let former, grant.settings != former.settings {
      logger.warning("the ACL, TLS or tenancy settings of the servers have changed: restart this agent to apply them")
    }
  }

  func leaveAsExpelled() async {
    guard var held = credentials else { return }
    logger.critical("\(held.expulsionNotice)")
    held.isExpelled = true
    // If this is not stored, the servers report the expulsion again after the next start.
    await agent.enrollment.keep(held)
    agent.exitContinuation.yield(.expelled)
  }

  // MARK: Asking the servers

  private var needsRefresh: Bool {
    if let server = agent.server {
      return server.raft.leader == nil && (!otherServers.isEmpty || credentials?.foundingToken != nil)
    }
    return ContinuousClock.now >= nextRefresh || agent.installer.isCertificateDue || liveServers.isEmpty
      || agent.isCutOff
  }

  private var liveServers: Set<String> {
    Set(agent.members.servers.filter { $0.status == .alive && $0.id != agent.nodeID }.map(\.rpcAddress))
  }

  /// The other servers that gossip or the grant lists.
  private var otherServers: [ServerAddresses] {
    var seen = Set([agent.members.server(id: agent.nodeID)?.rpcAddress])
    return (agent.members.serverAddresses + (credentials?.grant?.servers ?? [])).filter { seen.insert($0.rpc).inserted }
  }

  /// Schedules a request to the servers. All agents learn of a rotation at the same time, so their requests are spread
  /// out.
  private func refreshSoon() {
    let spread = Duration.milliseconds(Int.random(in: 0...4 * agent.members.datacenterSize))
    nextRefresh = min(nextRefresh, .now + (spread < Self.roundInterval / 10 ? .zero : spread))
    wake()
  }

  private func refresh() async {
    guard let held = credentials else { return }
    let live = liveServers
    let known = otherServers.map(\.rpc).shuffled()
    var servers = known.filter(live.contains) + known.filter { !live.contains($0) }
    // A provisional server has not joined yet, and the datacenter may exist after all.
    let token = held.foundingToken.flatMap { try? JoinToken($0.joinToken.revealed) }
    servers += token?.servers.filter { !known.contains($0) } ?? []
    if failures > 0 || token != nil {
      // A server that was recovered from a snapshot may have an older gossip key. Querying an unknown address is safe,
      // because TLS verifies the server.
      let caller = agent.pools.lan?.lastCallerWithOtherKey.map { [$0.description] } ?? []
      let configured = live.isEmpty || token != nil ? await discovery.addresses() : []
      servers += ClusterConnections.serverAddresses(caller + configured, agent.configuration)
        .filter { !known.contains($0) }
    }
    // Schedule before sending, because any change that is announced from now on may be missing from the response.
    nextRefresh = .now + Self.refreshInterval(with: held.grant) * Double.random(in: 0.75...1)
    do {
      do {
        try await take(GrantRequest(held, nodeID: agent.nodeID, token: token, agent.configuration).send(to: servers))
      } catch let error where held.isForgotten(given: error) {
        try await enrollAgain(held, at: servers)
      }
      if agent.installer.isCertificateDue {
        throw AgentError.configuration(
          """
          the new certificate is already due for renewal, which means that this machine's clock differs from the \
          servers'
          """)
      }
      failures = 0
      note(nil)
    } catch let refusal as EnrollmentRefusal where refusal.kind == .expelled {
      return await leaveAsExpelled()
    } catch {
      if Task.isCancelled || isForgotten { return }
      failures += 1
      nextRefresh = .now
      note(error)
    }
    earliestRefresh = .now + (failures == 0 && !needsRefresh ? .zero : pauseAfterFailure)
    joinServers()
  }

  /// A machine that was suspended notices nothing else when it is forgotten, so a request falls due within that time.
  private static func refreshInterval(with grant: Grant?) -> Duration {
    guard let grant, grant.isEphemeral else { return refreshInterval }
    return min(grant.forgetAfter.duration, refreshInterval)
  }

  /// Enrolls a running machine that the servers have forgotten. If they refuse, the agent has no right to its name, and
  /// stops without leaving: a leave would be taken for that of the name's new holder.
  private func enrollAgain(_ held: MachineCredentials, at servers: [String]) async throws {
    let configuration = agent.configuration
    do {
      guard configuration.enrollment.hasJoinToken else { throw AgentError.configuration("it has no join token") }
      let token = try await NIOThreadPool.singleton.runIfActive { try ConfiguredToken(configuration.enrollment).join }
      try await take(GrantRequest(held, nodeID: agent.nodeID, token: token, configuration).send(to: servers))
      logger.info("enrolled again, because the servers had forgotten this ephemeral machine")
      agent.local.serversAvailable()
    } catch let error as GrantRequest.Unanswered where error.postponement == nil {
      throw error
    } catch {
      try Task.checkCancellation()
      logger.critical("\(MachineCredentials.forgottenNotice)", metadata: ["cannot_enroll_again_because": "\(error)"])
      isForgotten = true
      agent.exitContinuation.yield(.shutdown)
      throw error
    }
  }

  /// The pause before a retry. A short-lived certificate needs earlier retries, while a large datacenter must not
  /// overload servers that have just returned.
  private var pauseAfterFailure: Duration {
    let longest = min(Duration.seconds(5 + agent.members.datacenterSize / 100), .seconds(60))
    let lifetime = agent.installer.certificate?.agentLifetime ?? longest
    return Backoff(from: .seconds(1), upTo: max(min(longest, lifetime / 10), .seconds(1)))
      .delay(after: max(failures, 1), jitter: 0.75...1)
  }

  /// Watches for new revisions. A failure may mean that the servers no longer accept this machine's certificate.
  private func watchRevision() async {
    var position = ReadPosition.start
    var announced: String?
    var pause = Duration.zero
    while (try? await Task.sleep(for: pause)) != nil {
      var options = QueryOptions(in: .default)
      options.consistency = .stale
      options.follow(after: position)
      let answer = try? await CancellableCall<Answer<String>>().result { [agent, options] completion in
        agent.cluster.backend.query(EnrollmentRevision(), options, on: agent.group.next(), completion)
      }
      let isRepeated = exchange(&announced, with: answer?.value) == answer?.value
      if let answer, answer.value == credentials?.grant?.revision {
        position = answer.index < position.index ? .start : answer.position
        pause = .zero
        continue
      }
      // The server that provides the grant may lag, so compare the revisions again instead of waiting for the next one.
      refreshSoon()
      position = .start
      pause = isRepeated ? min(max(pause * 2, .seconds(1)), .seconds(8)) : .milliseconds(250)
    }
  }

  /// Acknowledges the current step. This repeats until the next step, because a new leader has not received the earlier
  /// acknowledgements.
  private func acknowledge() async {
    guard let held = credentials, let grant = held.grant, grant.awaitsAcknowledgement, !held.isExpelled,
      usesLatestCredentials
    else { return }
    // A client agent catches up after a restart. Servers that restart with different keys could not elect a leader.
    if held.isServer, agent.enrollment.storageProblem != nil { return }
    let interval = Self.roundInterval * (1 + agent.members.datacenterSize / 200)
    if let acknowledged, acknowledged.revision == grant.revision, ContinuousClock.now < acknowledged.at + interval {
      return
    }
    acknowledged = (grant.revision, .now)
    let request = RevisionAcknowledge(grant.revision, by: held.machine(nodeID: agent.nodeID))
    // Do not wait for the response: without a leader the request is held, and the rounds must continue.
    agent.cluster.backend.write(request, in: .default, datacenter: "", token: "", on: agent.group.next()) { _ in }
  }

  // MARK: Gossip

  private func joinServers() {
    guard let pool = agent.pools.lan, agent.server != nil || liveServers.isEmpty || agent.isCutOff else { return }
    let (live, all) = (liveServers, otherServers)
    for server in all where !live.contains(server.rpc) && serversBeingJoined.insert(server.gossip).inserted {
      Task {
        await agent.pools.rejoin(pool, at: server, among: all)
        serversBeingJoined.remove(server.gossip)
      }
    }
  }

  /// Stores the current server addresses. After a restart, they may be the only addresses that still work.
  private func rememberServers() async {
    guard var held = credentials, let grant = held.grant, !held.isExpelled, !liveServers.isEmpty else { return }
    let present = agent.members.serverAddresses
    guard !Set(present).isSubset(of: grant.servers) else { return }
    held.grant?.servers = present
    await agent.enrollment.keep(held)
  }

  // MARK: Reporting

  private func note(_ new: (any Error)?) {
    let former = exchange(&problem, with: new).map { "\($0)" }
    guard let new, former != "\(new)" else { return }
    logger.warning("cannot update the credentials of this machine, will retry", metadata: ["error": "\(new)"])
  }
}
