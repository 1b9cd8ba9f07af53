import Basics
import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulCA
import ProconsulEnrollment
import ProconsulGRPC
import ProconsulKernel
import ProconsulOperator
import ProconsulPeering
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulTelemetry
import Synchronization
import TransportSecurity

/// Connects an agent to the servers of its datacenter: its own server, if any, with its port, and RPCs to the others.
struct ClusterConnections: Sendable {
  let backend: ClusterBackend
  /// Nil on client agents.
  let listener: ServerListener?
  /// Service health streamed by the servers; nil if the agent does not use streaming.
  let streams: HealthStreams?
  /// What peered clusters call; nil on client agents, and if peering is disabled.
  let peerStreams: PeerStreamService?
  /// Nil unless this server reaches other datacenters through mesh gateways.
  let gateways: GatewayFederation?
  /// Operator requests to the leader.
  let operators: OperatorService
  /// Nil on client agents.
  let enrollmentHost: ServerEnrollmentHost?
  let enrollmentService: EnrollmentService?
  private let members: MemberTable
  private let security: TransportSecurity
  private let bind: ListenPlace
  private let formation = FormationBox()
  /// Requests a client's certificate from the servers, if configured.
  let encryption: AutoEncryption?
  /// The configuration from the servers; nil without `auto_config`.
  private let automatic: AutoConfiguration?
  /// The server's certificates from the Connect CA; nil without one.
  private let serverCredentials: ServerCredentials?

  private struct ListenPlace: Sendable {
    var host: String
    var port: Int
  }

  init(
    _ configuration: RuntimeConfiguration, nodeID: String, members: MemberTable, security: TransportSecurity,
    dataDirectory: String?, keyrings: KeyringStore, automatic: AutoConfiguration?, enrollment: CredentialsFile,
    findings: FindingBoard,
    credentials: AgentCredentials, overload: Overload?, audit: AuditLog?, usage: UsageJournal?, loops: EventLoops
  ) throws(AgentError) {
    let group = loops.clients
    self.members = members
    self.security = security
    self.automatic = automatic
    let outgoing = OutgoingSecurity(security, members: members)
    let upgrade: @Sendable (String) -> RPCClient.Upgrade? = { outgoing.upgrade(to: $0) }
    bind = ListenPlace(host: configuration.addresses.bind.description, port: configuration.ports.server)
    var calls = Self.clientSettings(configuration, upgrade)
    calls.refusal = { outgoing.refusal }
    gateways = GatewayFederation(configuration, security: security, localAddress: Self.localAddress(configuration))
    calls.gateways = gateways?.dialer
    let client = RPCClient(
      group: group, settings: calls, logger: LogOutput.logger("agent.server.rpc"))
    let hold = TimeAmount.nanoseconds(configuration.performance.rpcHoldTimeout.nanoseconds)
    guard let serverPort = loops.serverPort else {
      let servers = ServerList()
      backend = ClusterBackend(
        datacenter: configuration.datacenter, servers: servers, client: client, holdTimeout: hold, members: members)
      operators = OperatorService(backend, connections: backend.streams)
      listener = nil
      enrollmentHost = nil
      enrollmentService = nil
      peerStreams = nil
      serverCredentials = nil
      let call = UncertifiedCall(group: group, security: outgoing, localAddress: Self.localAddress(configuration))
      let settings =
        automatic.map { Self.encryptionSettings(configuration, $0, call) }
        ?? (configuration.autoEncrypt.tls ? Self.encryptionSettings(configuration, call) : nil)
      encryption = settings.map { [backend, members] settings in
        var settings = settings
        let configured = settings.candidates
        settings.candidates = { Array(Set(await configured() + Self.addresses(members))) }
        settings.token = { credentials.agent }
        settings.nextManualAuthorities = { [backend] in
          // The pause grows with the datacenter, so that all agents together send at most about 25 requests a second.
          let pause = Duration.seconds(10 + members.datacenterSize / 25) * Double.random(in: 0.8...1)
          return (try? await Task.sleep(for: pause)) == nil ? nil : await backend.manualAuthorities()
        }
        return AutoEncryption(
          settings, backend: backend, security: security, on: group.next(),
          logger: LogOutput.logger("agent.auto_config"))
      }
      streams = configuration.useStreamingBackend ? HealthStreams(backend) : nil
      Self.observeConsul(in: members, for: servers)
      members.observeServers { [unowned members] in servers.update(Self.addresses(members)) }
      return
    }
    let address = configuration.addresses.advertiseLAN.with(port: configuration.ports.server)
    var raft = RaftConnections.Settings()
    raft.localAddress = Self.localAddress(configuration)
    raft.upgrade = upgrade
    raft.addressOf = { [members] in members.server(id: $0)?.rpcAddress }
    raft.isElsewhere = { [members] in members.isElsewhere($0) }
    raft.compatibility = CompatibilityFilter(
      members: members, folder: dataDirectory ?? "/tmp", logger: LogOutput.logger("agent.server.raft"))
    let attachment = ServerSetup.attachmentFile(in: dataDirectory)
    raft.attachment = AttachmentTransfer(attachment, members: members)
    let connections = RaftConnections(id: nodeID, address: address, group: loops.cluster, settings: raft)
    let host = ServerEnrollmentHost(
      configuration, nodeID: nodeID, file: enrollment, members: members, security: security, keyrings: keyrings)
    enrollmentHost = host
    let server = try ServerSetup.make(
      configuration, nodeID: nodeID, members: members, usesTLS: security.usesTLSForRPC, dataDirectory: dataDirectory,
      attachment: attachment,
      autoConfiguration: try AutoConfigService(
        configuration, security: security, keyrings: keyrings, members: members),
      enrollment: host, isFirstServer: enrollment.current?.founding != nil, overload: overload, usage: usage,
      peering: loops.peering.flatMap { PeeringSettings(configuration, on: $0.next()) },
      transport: connections, loop: group.next())
    gateways?.dialer.read(from: server.store)
    backend = ClusterBackend(server, client: client, holdTimeout: hold)
    Self.observeConsul(in: members, for: backend.servers)
    var settings = ServerListener.Settings()
    settings.handshakeTimeout = .nanoseconds(configuration.limits.rpcHandshakeTimeout.nanoseconds)
    settings.connectionsPerClientMax = configuration.limits.rpcMaxConnectionsPerClient
    settings.security = PortSecurity(security, datacenter: configuration.datacenter)
    settings.peerLoops = loops.peers.map { PeerLoops($0, members: members) }
    let allows = configuration.autoEncrypt.allowTLS
    let uncertified = RPCMethods(uncertified: backend, server: server, allows ? AutoEncryptSettings(security) : nil)
    encryption = nil
    serverCredentials =
      configuration.connect.enabled
      ? ServerCredentials(
        server, security: security, trustsAgents: allows || configuration.autoConfig.authorizer.enabled,
        on: group.next(), logger: LogOutput.logger("agent.server")) : nil
    var grpc = GRPCServer(settings: GRPCSettings(configuration))
    operators = OperatorService(backend, connections: backend.streams)
    operators.register(in: &grpc)
    GRPCMethods(backend, audit: configuration.audit.rpcEnabled ? audit : nil).register(in: &grpc)
    PublicWrites(
      backend, resolver: server.access, audit: configuration.audit.rpcEnabled ? audit : nil,
      hasTenancy: configuration.hasTenancy
    ).register(
      in: &grpc)
    peerStreams = PeerStreamService(backend, audit: audit)
    if configuration.enableStreaming {
      SubscribeService(server, group: group, connections: backend.streams, servers: backend.servers).register(in: &grpc)
    }
    streams = nil
    var methods = RPCMethods.Settings()
    methods.audit = configuration.audit.rpcEnabled ? audit : nil
    methods.authorities = AutoEncryptSettings(security)
    methods.vitals = { ServerStats(server, security, dataDirectory: dataDirectory ?? "", members, findings, token: $0) }
    var protocols = ServerProtocols(
      methods: RPCMethods(backend, server: server, settings: methods), raft: connections, uncertified: uncertified,
      grpc: grpc)
    let service = EnrollmentService(
      host, store: server.store, backend: backend, on: group.next(), audit: audit,
      logger: LogOutput.logger("agent.enrollment"), catchUp: { await server.catchUpWithLeader() })
    enrollmentService = service
    protocols.enrollment = { [backend] in RPCMethods(enrollment: service, from: $0, backend, server: server) }
    if let gateways { protocols.gossip = { gateways.handlers(of: $0, on: $1) } }
    listener = ServerListener(
      protocols, group: serverPort, settings: settings, logger: LogOutput.logger("agent.server.rpc"))
  }

  /// Settings for `auto_encrypt`: any agent that can reach the servers gets a certificate.
  private static func encryptionSettings(
    _ configuration: RuntimeConfiguration, _ call: UncertifiedCall
  ) -> AutoEncryption.Settings {
    var settings = AutoEncryption.Settings(.init(configuration)) { [datacenter = configuration.datacenter] in
      AgentCertificate(
        try await call.autoEncrypt(signingRequest: $0, datacenter: datacenter, token: $2, at: $1))
    }
    let discovery = ServerDiscovery("retry_join", configuration.join.lan)
    settings.candidates = { Self.serverAddresses(await discovery.addresses(), configuration) }
    return settings
  }

  /// Settings for `auto_config`: the agent presents its intro token again if its certificate has expired.
  private static func encryptionSettings(
    _ configuration: RuntimeConfiguration, _ automatic: AutoConfiguration, _ call: UncertifiedCall
  ) -> AutoEncryption.Settings {
    let client = AutoConfigClient(configuration, call: call)
    var settings = AutoEncryption.Settings(.init(configuration)) { request, server, _ in
      let response = try await client.ask(server, signingRequest: request)
      guard let given = AgentCertificate(response) else {
        throw AgentError.configuration("the server sent no certificate")
      }
      automatic.replaceSettings(by: response)
      return given
    }
    settings.feature = "auto_config"
    settings.candidates = { await client.servers() }
    settings.observe = { automatic.keep($0, $1) }
    return settings
  }

  /// Likely server addresses, derived from the join addresses: these are gossip addresses, and the server port is assumed to be
  /// the same as this agent's.
  static func serverAddresses(_ joined: [String], _ configuration: RuntimeConfiguration) -> [String] {
    joined.map { address in
      HostAndPort.join(HostAndPort(address)?.host ?? address, configuration.ports.server)
    }
  }

  private static func clientSettings(
    _ configuration: RuntimeConfiguration, _ upgrade: @escaping @Sendable (String) -> RPCClient.Upgrade?
  ) -> RPCClient.Settings {
    var settings = RPCClient.Settings()
    settings.localAddress = localAddress(configuration)
    settings.callTimeout = .nanoseconds(configuration.limits.rpcClientTimeout.nanoseconds)
    settings.upgrade = upgrade
    settings.hasTenancy = configuration.hasTenancy
    if !configuration.isServer {
      settings.rate = configuration.limits.rpcRate
      settings.burst = configuration.limits.rpcMaxBurst
      // A client has fewer concurrent calls, and closes idle connections later than its servers.
      settings.idleStreamsMax = 32
      settings.idleTimeout = .seconds(127)
    }
    return settings
  }

  /// The source address of outgoing connections; nil for any.
  static func localAddress(_ configuration: RuntimeConfiguration) -> String? {
    let bind = configuration.addresses.bind.description
    return ["0.0.0.0", "::"].contains(bind) ? nil : bind
  }

  private static func observeConsul(in members: MemberTable, for servers: ServerList) {
    members.observeServers { [unowned members] in
      servers.includesConsul = members.servers.contains(where: \.isActiveConsul)
    }
  }

  /// The servers available to a client.
  private static func addresses(_ members: MemberTable) -> [String] {
    members.servers.filter { $0.status == .alive }.map(\.rpcAddress)
  }

  /// Calls `observer` whenever requests may succeed again: there is a leader, new servers, or a certificate to call them with.
  func observeServers(_ observer: @escaping @Sendable () -> Void) {
    guard let server = backend.server else {
      let notify: @Sendable () -> Void = { [weak members, security] in
        if let members, !security.awaitsAutomaticCertificate, !Self.addresses(members).isEmpty { observer() }
      }
      members.observeServers(notify)
      encryption?.observeCertified(notify)
      notify()
      return
    }
    server.raft.observeLeader { if $0 != nil { observer() } }
    if server.raft.leader != nil { observer() }
  }

  /// Bootstraps the cluster once `bootstrap_expect` servers are present, if configured.
  func form(_ configuration: RuntimeConfiguration, on loop: any EventLoop) {
    guard let server = backend.server, configuration.bootstrapExpect > 1 else { return }
    let new = ClusterBootstrap(server, client: backend.client, expect: configuration.bootstrapExpect, on: loop)
    formation.value.withLock { $0 = new }
    new.bootstrapIfReady()
  }

  /// Switches to another server periodically, and as soon as the current one fails.
  func balance(on loop: any EventLoop) {
    backend.startMonitoring(on: loop)
    backend.startRebalancing(on: loop) { [members] in members.datacenterSize }
  }

  /// Applies a reloaded configuration.
  func setLimits(_ limits: RuntimeConfiguration.Limits) {
    listener?.setConnectionsPerClientMax(limits.rpcMaxConnectionsPerClient)
    backend.client.callTimeout = .nanoseconds(limits.rpcClientTimeout.nanoseconds)
    if backend.server == nil { backend.client.setRate(limits.rpcRate, burst: limits.rpcMaxBurst) }
  }

  /// Opens the server port.
  ///
  /// - Throws: `AgentError.listen` if it cannot be opened.
  func start() async throws {
    do {
      try await listener?.start(host: bind.host, port: bind.port)
    } catch {
      let host = bind.host.contains(":") ? "[\(bind.host)]" : bind.host
      throw AgentError.listen(
        what: "calls of other agents", address: "\(host):\(bind.port)", option: "ports.server", error)
    }
    if let (given, key) = try automatic?.certificate() {
      encryption?.start(with: given, key)
    } else {
      encryption?.start()
    }
    serverCredentials?.start()
  }

  /// Closes the port and all connections to other servers.
  /// The first step of stopping: a server finishes the calls of other agents.
  func drain() async {
    backend.server?.willShutDown()
    await listener?.drain()
  }

  func stop() async {
    encryption?.stop()
    serverCredentials?.stop()
    await listener?.stop()
    backend.streams.shutdown()
    backend.client.shutdown()
  }
}

/// Keeps the `ClusterBootstrap` alive as long as the agent runs.
private final class FormationBox: Sendable {
  let value = Mutex<ClusterBootstrap?>(nil)
}
