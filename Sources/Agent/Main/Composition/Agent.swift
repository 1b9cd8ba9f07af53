import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulCA
import ProconsulChecks
import ProconsulControlPlane
import ProconsulDNS
import ProconsulHTTPAPI
import ProconsulHTTPServer
package import ProconsulKernel
import ProconsulLastGood
import ProconsulLocalAgent
import ProconsulMeshRules
import ProconsulRPC
import ProconsulRoutes
import ProconsulServer
import ProconsulTelemetry
import Synchronization
import TransportSecurity

/// # Agent
///
/// The composition root: it reads the configuration, creates and connects the components, and starts and stops them in order.
/// It owns the process lifecycle (signals, reload, leave) and the API operations on the agent as a whole (`Control`). It knows
/// nothing of how the components work.
///
///     configuration ──▶ Agent ──▶ ServerNode ◂── LocalAgent ◂── HTTPServer, DNSServer
package final class Agent: Sendable {
  struct State {
    var configuration: RuntimeConfiguration
    var http: HTTPServer.Listening?
    /// Serves proxies, once started.
    var proxies: ProxyService?
    /// Sends this agent's network coordinate to the servers.
    var coordinates: Task<Void, Never>?
    /// Records when this server last ran.
    var lastSeen: Task<Void, Never>?
    /// Answers roll calls and watches callers, for `diagnose`.
    var diagnosisTasks: [Task<Void, Never>] = []
    /// Run `TenancyGuard` and `UpgradeKeeper`, which update their files once more when they are cancelled.
    var guards: [Task<Void, Never>] = []
    /// Sends metrics, once started.
    var metrics: MetricsDriver?
    /// Clients waiting until the agent has left; nil once it has.
    var leaveWaiters: [EventLoopPromise<Void>]? = []
    /// Runs `consul exec` commands, if allowed.
    var remoteExecutor: RemoteExecutor?
    /// Runs the checks of external nodes, if enabled.
    var externalChecks: ExternalChecks?
    /// Reports token usage and audited calls; nil until it is started.
    var usage: UsageReports?
    /// The tasks that keep an enrolled machine's credentials up to date, and that save local snapshots.
    var enrollmentTasks: [Task<Void, Never>] = []
  }

  /// How the agent was asked to exit.
  enum ExitMode: Sendable, Equatable {
    /// Leave the cluster first.
    case leave
    /// A signal asked the agent to leave, but no server is reachable. The servers would learn of the leave later, and
    /// would remove a node that has returned by then.
    case stay
    /// The servers no longer accept this machine, so there is nothing to hand over or to wait for.
    case expelled
    /// Another agent has this one's node ID. Leaving or transferring leadership would be done in that agent's name.
    case copy(of: String)
    /// Stop at once; the others will see it as failed.
    case shutdown
    /// Like `shutdown`, but a signal asked for it.
    case terminate
  }

  /// Changes when the servers send new `auto_config` settings.
  let loader: Mutex<ConfigurationLoader>
  /// The configuration from the servers; nil without `auto_config`.
  let automatic: AutoConfiguration?
  /// The enrollment credentials. Empty unless the machine is enrolled.
  let enrollment: CredentialsFile
  let installer: CredentialsInstaller
  /// Saves local snapshots; nil on client agents, or if they are disabled.
  let localSnapshots: LocalSnapshots?
  let findings = FindingBoard()
  let state: Mutex<State>
  let nodeID: String
  let logger: Logger
  let loops: EventLoops
  var group: MultiThreadedEventLoopGroup { loops.clients }
  /// Nil if switched off.
  let overload: Overload?
  let audit: AuditLog?
  let cluster: ClusterConnections
  let server: ServerNode?
  /// Access to the servers through the cache. The agent's own sync uses `cluster.backend` instead.
  let backend: any Backend
  /// Keeps the last good answers; nil on servers.
  let lastGood: AnswerKeeper?
  /// The addresses of former servers that the agent is trying to join.
  let serversBeingJoined = Mutex<Set<String>>([])
  /// The members of both gossip pools.
  let members: MemberTable
  let pools: GossipPools
  /// Cached answers of the servers, for the HTTP API and DNS.
  package let cache: AgentCache
  /// The certificates of services.
  let leaves: LeafCertificates
  let local: LocalAgent
  /// Resolves tokens; nil without ACLs.
  let access: (any AgentAccess)?
  /// Nil on client agents and in development mode.
  let lastSeen: LastSeenFile?
  private let tenancy: TenancyGuard
  /// Nil without ACLs.
  let usage: UsageJournal?
  let auditedCalls = AuditJournal()
  let tokenStore: AgentTokenStore
  let credentials: AgentCredentials
  /// Checks the permissions of the DNS token; nil unless ACLs are enforced.
  let dnsToken: DNSTokenCheck?
  let dns: DNSServer?
  let watches = AgentWatches(logger: LogOutput.logger("agent.watches"))
  let keyrings: KeyringStore
  let security: TransportSecurity
  let sinks: [any AdjustableLogSink]
  let reloads = TaskQueue()
  let exitRequests: AsyncStream<ExitMode>
  let exitContinuation: AsyncStream<ExitMode>.Continuation
  private let api: Mutex<API?>

  var configuration: RuntimeConfiguration { state.withLock { $0.configuration } }

  /// Creates all components; nothing listens or runs checks yet.
  ///
  /// - Throws: `TLSError` for unusable certificates, `AgentError` for an unusable data directory or identity.
  init(
    _ given: RuntimeConfiguration, loader: ConfigurationLoader, automatic: AutoConfiguration?,
    enrollment: CredentialsFile,
    sinks: [any AdjustableLogSink]
  ) throws {
    self.loader = Mutex(loader)
    self.automatic = automatic
    self.enrollment = enrollment
    self.sinks = sinks
    logger = LogOutput.logger("agent")
    security = try TransportSecurity(AgentTLSSettings(given))
    (exitRequests, exitContinuation) = AsyncStream.makeStream(of: ExitMode.self)
    let dataDirectory = try DataDirectory.prepare(given)
    lastSeen = LastSeenFile(given, dataDirectory: dataDirectory)
    try lastSeen?.check()
    tenancy = try TenancyGuard(given, dataDirectory: dataDirectory)
    tokenStore = AgentTokenStore(given, dataDirectory: dataDirectory)
    keyrings = try KeyringStore(given, dataDirectory: dataDirectory)
    installer = CredentialsInstaller(given, security: security, keyrings: keyrings, tokens: tokenStore)
    if let held = enrollment.current { try installer.install(held) }
    var configuration = given
    try tokenStore.load(into: &configuration.acl.tokens)
    state = Mutex(State(configuration: configuration))
    nodeID = try NodeIdentity.load(for: configuration, dataDirectory: dataDirectory)
    try CopyMark(configuration, nodeID: nodeID).check()
    audit = try LogSetup.audit(configuration.audit)
    overload = .make(configuration.limits.overload)
    loops = EventLoops(isServer: configuration.isServer)
    let group = loops.clients
    let loop = group.next()
    let lastCluster = LastClusterFile(configuration, dataDirectory: dataDirectory)
    members = MemberTable(
      datacenter: configuration.datacenter, usesGateways: configuration.federatesThroughGateways,
      formerCluster: lastCluster?.initial ?? "")
    lastCluster?.follow(members)
    let usesTLS = security.usesTLSForRPC
    members.put(ClusterMember(configuration, nodeID: nodeID, usesTLS: usesTLS))
    if configuration.isServer {
      members.put(ClusterMember(wan: configuration, nodeID: nodeID, usesTLS: usesTLS), in: .wan)
    }
    let credentials = AgentCredentials(configuration.acl.tokens)
    self.credentials = credentials
    let usage = configuration.acl.enabled ? UsageJournal() : nil
    self.usage = usage
    cluster = try ClusterConnections(
      configuration, nodeID: nodeID, members: members, security: security, dataDirectory: dataDirectory,
      keyrings: keyrings, automatic: automatic, enrollment: enrollment, findings: findings, credentials: credentials,
      overload: overload, audit: audit,
      usage: usage, loops: loops
    )
    server = cluster.backend.server
    localSnapshots = LocalSnapshots(configuration, server, findings: findings, on: loop)
    lastGood = .make(configuration, dataDirectory: dataDirectory, servers: cluster.backend, on: loop)
    cache = AgentCache(over: cluster.backend, streams: cluster.streams, lastGood: lastGood)
    backend = cache
    cache.setFetchRate(configuration.cache.entryFetchRate, burst: configuration.cache.entryFetchMaxBurst)
    leaves = LeafCertificates(
      backend: backend, on: loop, logger: LogOutput.logger("agent.leaf-certs"), lastGood: lastGood)
    if let server {
      access = server.tokens
    } else {
      let servers = backend
      var settings = RemoteTokenResolver.Settings(configuration)
      settings?.usage = usage
      if configuration.autoEncrypt.tls, let encryption = cluster.encryption {
        settings?.beforeLookup = { encryption.certify(with: $0, $1) }
      }
      access = settings.map { RemoteTokenResolver($0, backend: servers, on: loop) }
    }
    var enforcing: (any AuthorizerResolver)? = access
    if let server { enforcing = server.access }
    dnsToken = (configuration.acl.dryRun ? nil : enforcing).map {
      DNSTokenCheck($0, credentials, node: configuration.nodeName, in: configuration.scope)
    }
    access?.setRecoveryToken(Secret(configuration.acl.tokens.agentRecovery))
    var localSettings = LocalAgentSettings(configuration, nodeID: nodeID, dataDirectory: dataDirectory)
    localSettings.clusterSize = { [members] in members.datacenterSize }
    local = LocalAgent(
      localSettings, backend: cluster.backend, on: loop, logger: LogOutput.logger("agent"),
      checks: { [configuration, group, security] aliases in
        CheckEnvironment(configuration, security: security, aliases: aliases, group: group)
      })
    pools = GossipPools(
      GossipSetup(
        configuration: configuration, nodeID: nodeID, usesTLS: usesTLS, keyrings: keyrings, dataDirectory: dataDirectory
      ),
      members: members, gateways: cluster.gateways, events: local.events,
      partitionKey: PartitionKey(
        configuration, dataDirectory: dataDirectory, servers: cluster.backend, members: members,
        credentials: credentials, on: loop),
      leaderElected: { [local] in local.serversAvailable() },
      shutDown: { [exitContinuation] in exitContinuation.yield($0) })
    dns = try DNSServer.make(
      configuration, backend: backend, cache: cache, credentials: credentials, usage: usage, tokenCheck: dnsToken,
      group: group)
    api = Mutex(nil)
    cluster.enrollmentHost?.attach(server, pools)
  }

  var httpAPI: API? { api.withLock { $0 } }

  // MARK: Life

  /// Loads registrations, opens all sockets and starts anti-entropy.
  func start() async throws {
    let configuration = configuration
    try await load(configuration)
    try await cluster.start()
    // Add the observer before gossip starts. If it were added while a server joins, it could be called before that
    // server is usable.
    cluster.observeServers { [local] in local.serversAvailable() }
    followClusters()
    if !configuration.scope.isDefault { syncOnlyAfterJoining() }
    try await pools.start(on: loops.gossip)
    cluster.backend.gossip.set(pools)
    if let server, configuration.hasTenancy { pools.partitions.follow(server.store, beside: pools.lan) }
    if enrollment.current?.mayBootstrap != false { cluster.form(configuration, on: group.next()) }
    cluster.balance(on: group.next())
    server?.observeLeadership { [pools] in pools.announceLeader() }
    try await startEnrollment()
    if let sender = coordinateSender(configuration) { state.withLock { $0.coordinates = sender } }
    lastGood?.start(self)
    state.withLock { $0.diagnosisTasks = [Task { await answerRollCalls() }, Task { await watchCallers() }] }
    try await startDNS()
    let resolver = requestAuthorizer(configuration)
    let api = API(
      backend: backend, resolver: resolver, control: self, local: local,
      settings: httpSettings(configuration), logger: LogOutput.logger("agent.http"), cache: cache, leaves: leaves,
      audit: audit, overload: overload, throttles: server?.throttles, callers: server?.callers, usage: usage,
      auditedCalls: auditedCalls)
    let http = HTTPServer(api: api, group: group, report: HandshakeLog.http().report)
    for port in configuration.portsWithoutCertificate(security) {
      logger.warning("refusing all TLS connections: no certificate configured", metadata: ["port": "\(port)"])
    }
    let permissions = try await SocketPermissions(configuration)
    // Before the API can fire an event, which would otherwise find no handler.
    try startRemoteExec()
    // Nothing is synced until all sockets are open. Clients that register something earlier wait for the catalog.
    local.pauseSync()
    local.start()
    try await startProxies(configuration, usage.map { NotingResolver(resolver, in: $0) } ?? resolver)
    state.withLock { $0.proxies }?.plane.proxyless.start(defaultToken: { [credentials] in credentials.user })
    // HTTP comes last, so that whoever waits for it finds all other ports open.
    let listening = try await listen(http, configuration.httpListeners(security, permissions))
    self.api.withLock { $0 = api }
    state.withLock { $0.http = listening }
    await state.withLock { $0.proxies }?.managed.start()
    // It has to see the time of the last run.
    let upgrades = UpgradeKeeper(self)
    if let lastSeen {
      let task = Task { [logger] in await lastSeen.keepUpdating(logger) }
      state.withLock { $0.lastSeen = task }
    }
    let guarding = Task { [tenancy, local, server, logger] in await tenancy.follow(local, server, logger) }
    let upgrading = Task {
      var keeper = upgrades
      await keeper?.run()
    }
    state.withLock { $0.guards = [guarding, upgrading] }
    local.resumeSync()
    cacheRoots(configuration)
    startUsageReports(configuration)
    startExternalChecks(configuration.externalChecks)
    try watches.follow(configuration)
    automatic?.observe { [weak self] in self?.automaticSettingsChanged() }
    logger.info(
      "\(MatchedPhrase.Output.agentRunning)",
      metadata: ["http": "\(configuration.addresses.http.map(\.description).joined(separator: ","))"])
  }

  /// An agent in a partition calls the servers before it joins, and so before gossip could tell that it is a copy.
  private func syncOnlyAfterJoining() {
    local.pauseSync()
    let isPaused = Atomic(true)
    members.observeServers { [local] in if isPaused.exchange(false, ordering: .relaxed) { local.resumeSync() } }
  }

  /// Resolves the tokens of requests.
  func requestAuthorizer(_ configuration: RuntimeConfiguration) -> any AuthorizerResolver {
    if let access = server?.access { return access }
    guard let access else { return OpenResolver() }
    return configuration.acl.dryRun ? DryRun.resolver(access, logger: LogOutput.logger("agent")) : access
  }

  /// Keeps the CA roots cached on agents that need them anyway.
  private func cacheRoots(_ configuration: RuntimeConfiguration) {
    let isCertified = configuration.autoEncrypt.tls || configuration.autoConfig.enabled
    guard configuration.connect.enabled, configuration.isServer || isCertified else { return }
    cluster.observeServers { [cache, credentials, loop = group.next()] in
      var options = QueryOptions(in: .default)
      options.token = credentials.agent
      cache.read(ConnectCARoots(), options, on: loop) { _ in }
    }
  }

  private func startExternalChecks(_ options: RuntimeConfiguration.ExternalChecks) {
    guard options.enabled, let environment = local.checkEnvironment else { return }
    var settings = ExternalChecks.Settings(
      pingInterval: options.pingInterval,
      token: { [credentials] in options.token.isEmpty ? credentials.agent : options.token.revealed },
      agents: { [members] in
        members.members().filter { $0.status == .alive && $0.tags[ClusterMember.externalChecksTag] != nil }.map(\.name)
      })
    if cluster.backend.hasTenancy { settings.scope = configuration.scope.allNamespaces }
    let checks = ExternalChecks(settings, backend: cluster.backend, environment: environment)
    state.withLock { $0.externalChecks = checks }
    checks.start()
  }

  private func coordinateSender(_ configuration: RuntimeConfiguration) -> Task<Void, Never>? {
    guard !configuration.disableCoordinates, let pool = pools.lan else { return nil }
    let sender = CoordinateSender(
      nodeName: configuration.nodeName, scope: configuration.scope, pool: pool, backend: backend,
      datacenter: configuration.datacenter,
      token: { [credentials] in credentials.agent }, agentCount: { [members] in members.datacenterSize },
      settings: configuration.coordinates)
    return Task { [loop = group.next()] in await sender.run(on: loop) }
  }

  /// Stops everything in reverse order. Acknowledged writes are on disk when this returns.
  func stop() async {
    for task in state.withLock({ $0.diagnosisTasks }) { task.cancel() }
    await stopEnrollment()
    await cluster.drain()
    await watches.stop()
    state.withLock { $0.externalChecks }?.stop()
    await state.withLock { $0.remoteExecutor }?.stop()
    await state.withLock { $0.http }?.stop()
    await state.withLock { $0.proxies }?.stop()
    await dns?.stop()
    await state.withLock { $0.usage }?.stop()
    cache.shutdown()
    leaves.shutdown()
    state.withLock { $0.coordinates }?.cancel()
    state.withLock { $0.lastSeen }?.cancel()
    for task in state.withLock({ $0.guards }) {
      task.cancel()
      await task.value
    }
    await pools.stop()
    await cluster.stop()
    let local = local
    let server = server
    await Self.offLoops { [audit, lastGood] in
      lastGood?.stop()
      local.stop()
      server?.shutdown()
      audit?.flush()
    }
    await loops.shutDown()
  }

  /// Runs blocking work off the event loops and waits for it.
  static func offLoops(_ work: @escaping @Sendable () -> Void) async {
    await withCheckedContinuation { continuation in
      onOwnThread {
        work()
        continuation.resume()
      }
    }
  }

  static func onOwnThread(_ work: @escaping @Sendable () -> Void) {
    NIOThreadPool.singleton.submit { _ in work() }
  }
}
