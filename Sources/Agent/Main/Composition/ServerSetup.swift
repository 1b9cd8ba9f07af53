import Logging
import Model
import NIOCore
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulAuthorities
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulEnrollment
import ProconsulKernel
import ProconsulPeering
import ProconsulProxyConfiguration
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulSubjectAPI
import ProconsulSubjects
import ProconsulSystem
import ProconsulTelemetry

/// Creates the server of an agent from its configuration.
enum ServerSetup {
  /// - Parameter isFirstServer: whether `-init` is creating the cluster. A server that later loses its log must not
  ///   create it again.
  static func make(
    _ configuration: RuntimeConfiguration, nodeID: String, members: MemberTable, usesTLS: Bool,
    dataDirectory: String?, attachment: AttachmentFile?, autoConfiguration: AutoConfigService?,
    enrollment: any EnrollmentHost, isFirstServer: Bool, overload: Overload?,
    usage: UsageJournal?, peering: PeeringSettings?,
    transport: any RaftTransport,
    loop: any EventLoop
  ) throws(AgentError) -> ServerNode {
    let address = configuration.addresses.advertiseLAN.with(port: configuration.ports.server)
    var settings = ServerNode.Settings(
      datacenter: configuration.datacenter, member: ClusterMember(configuration, nodeID: nodeID, usesTLS: usesTLS),
      logger: LogOutput.logger("agent.server"))
    settings.dataDirectory = dataDirectory
    if configuration.sessionTTLMin > .zero { settings.sessionTTLMinimum = configuration.sessionTTLMin }
    settings.autopilot = AutopilotConfiguration(configuration.autopilot)
    settings.requestLimits = RequestLimits(configuration.limits)
    settings.subjects = configuration.subjectSettings
    settings.attachment = attachment
    settings.localFile = { file(of: $0, in: dataDirectory) }
    settings.comparison.interval = configuration.raft.comparisonInterval
    settings.comparison.build = "\(Release.productVersion) \(Commit.revision)"
    settings.comparison.file = dataDirectory.map { SuspensionFile(dataDirectory: $0) }
    settings.comparison.replacedStates = dataDirectory.map { ReplacedStates(dataDirectory: $0) }
    settings.overload = overload
    settings.peering = peering
    settings.hasTenancy = configuration.hasTenancy
    settings.coordinates.period = configuration.raft.coordinateUpdatePeriod
    settings.coordinates.batchSize = configuration.raft.coordinateUpdateBatchSize
    settings.coordinates.batchLimit = configuration.raft.coordinateUpdateMaxBatches
    settings.primary = PrimaryDatacenter(configuration)
    settings.isNamedPrimary = configuration.namesPrimaryDatacenter && settings.primary == nil
    settings.accessControl = AccessControlSettings(configuration, dataDirectory: dataDirectory)
    settings.accessControl?.usage = usage
    settings.providers = OutboundClient.shared
    settings.authority = AuthoritySettings(configuration)
    settings.autoConfiguration = autoConfiguration
    settings.enrollment = enrollment
    settings.previewer = MeshPreview.effects
    settings.allowsIntentionsByDefault = configuration.allowsIntentionsByDefault
    settings.virtualIPRanges.ipv4 = VirtualAddressRange(configuration.connect.virtualIPv4Range, isIPv4: true)
    settings.virtualIPRanges.ipv6 = VirtualAddressRange(configuration.connect.virtualIPv6Range, isIPv4: false)
    settings.initialConfigEntries = try initialConfigEntries(configuration)
    let stop: @Sendable (String) -> Never = { reason in
      LogOutput.logger("agent.server").critical("\(reason)")
      LogOutput.flush()
      CurrentProcess.exit(1)
    }
    settings.stop = stop
    do {
      let migration = dataDirectory.map { ConsulMigration(configuration: configuration, dataDirectory: $0) }
      try migration?.moveStateAside()
      var storage = try dataDirectory.map { try RaftStorage.open(dataDirectory: $0) } ?? .memory()
      try migration?.warnWhileWaiting(storage)
      if let dataDirectory {
        try PeersFile(dataDirectory: dataDirectory).consume(isFirstStart: storage.isEmpty) {
          (peers) throws(RaftError) in
          try ServerNode.recover(storage, peers, settings: settings)
          // There is nothing left to repair.
          storage.damage = []
        }
      }
      let server = try ServerNode(
        settings: settings, members: members,
        raftOptions: options(configuration, id: nodeID, address: address, isFirstServer: isFirstServer),
        storage: storage, transport: transport, loop: loop)
      server.raft.observeFailure { error in
        stop(error == .restoreAbandoned ? "\(error)" : "cannot write the Raft log: \(error)")
      }
      return server
    } catch let error as AgentError {
      throw error
    } catch let error as StorageError {
      throw .storage(error.advice)
    } catch RaftError.storage(let error) {
      throw .storage(error.advice)
    } catch {
      throw .storage("\(error)")
    }
  }

  private static func options(_ configuration: RuntimeConfiguration, id: String, address: String, isFirstServer: Bool)
    -> RaftOptions
  {
    let raft = configuration.raft
    var settings = RaftSettings(
      heartbeatTimeout: raft.heartbeatTimeout.duration, electionTimeout: raft.electionTimeout.duration,
      leaderLeaseTimeout: raft.leaderLeaseTimeout.duration)
    settings.preVote = !raft.preVoteDisabled
    let isAlone =
      isFirstServer || configuration.isDevelopment || configuration.bootstrap || configuration.bootstrapExpect == 1
    let server = RaftServer(id: id, address: address)
    return RaftOptions(
      id: id, address: address, settings: settings, snapshots: snapshots(configuration),
      bootstrap: isAlone ? RaftConfiguration(servers: [server]) : nil, logger: LogOutput.logger("agent.server.raft"))
  }

  /// The config entries to write if they are missing. Only the primary datacenter writes them.
  static func initialConfigEntries(_ configuration: RuntimeConfiguration) throws(AgentError) -> [ConfigEntry] {
    guard PrimaryDatacenter(configuration) == nil else { return [] }
    do throws(ConfigurationError) {
      return try configuration.initialConfigEntries()
    } catch {
      throw .configuration("\(error)")
    }
  }

  static func attachmentFile(in dataDirectory: String?) -> AttachmentFile? {
    Subjects.snapshotAttachment.flatMap { file(of: $0, in: dataDirectory) }
  }

  static func file(of attachment: SnapshotAttachment, in dataDirectory: String?) -> AttachmentFile? {
    guard let dataDirectory else { return nil }
    return AttachmentFile(attachment, dataDirectory: dataDirectory, logger: LogOutput.logger("agent.server"))
  }

  static func snapshots(_ configuration: RuntimeConfiguration) -> SnapshotPolicy {
    var policy = configuration.isDevelopment ? SnapshotPolicy.inMemory : SnapshotPolicy()
    policy.threshold = UInt64(max(configuration.raft.snapshotThreshold, 1))
    policy.interval = configuration.raft.snapshotInterval.duration
    policy.trailingEntries = UInt64(max(configuration.raft.trailingLogs, 0))
    return policy
  }
}

extension AutopilotConfiguration {
  init(_ settings: RuntimeConfiguration.Autopilot) {
    self.init()
    cleanupDeadServers = settings.cleanupDeadServers
    lastContactThreshold = settings.lastContactThreshold
    maxTrailingLogs = UInt64(clamping: settings.maxTrailingLogs)
    minQuorum = UInt64(clamping: settings.minQuorum)
    serverStabilizationTime = settings.serverStabilizationTime
    redundancyZoneTag = settings.redundancyZoneTag
    disableUpgradeMigration = settings.disableUpgradeMigration
    upgradeVersionTag = settings.upgradeVersionTag
  }
}

extension AuthoritySettings {
  /// Nil without a service mesh.
  init?(_ configuration: RuntimeConfiguration) {
    guard configuration.connect.enabled else { return nil }
    self.init()
    provider = configuration.connect.caProvider
    config = configuration.connect.caConfig
    externalProviders = ExternalAuthorities(
      ownConfig: config, variables: Environment.all, transport: OutboundClient.shared)
    domain = configuration.domainName
    isPrimary =
      configuration.primaryDatacenter.isEmpty || configuration.primaryDatacenter == configuration.datacenter
  }
}

extension PeeringSettings {
  /// Nil if cluster peering is disabled.
  init?(_ configuration: RuntimeConfiguration, on loop: any EventLoop) {
    guard configuration.peeringEnabled else { return nil }
    self.init()
    self.loop = loop
    transport = PeerDialer(on: loop)
    hasTenancy = configuration.hasTenancy
    acceptsTLS = configuration.ports.grpcTLS > 0
    locality = configuration.locality
  }
}

extension RequestLimits {
  init(_ limits: RuntimeConfiguration.Limits) {
    self.init()
    switch limits.requestMode {
    case .disabled: mode = .disabled
    case .permissive: mode = .permissive
    case .enforcing: mode = .enforcing
    }
    readRate = limits.readRate
    writeRate = limits.writeRate
  }
}

extension AccessControlSettings {
  /// Nil when ACLs are disabled.
  init?(_ configuration: RuntimeConfiguration, dataDirectory: String?) {
    let acl = configuration.acl
    guard acl.enabled else { return nil }
    self.init(nodeName: configuration.nodeName)
    fallback = acl.defaultPolicy == "deny" ? .deny : .allow
    downPolicy = acl.downPolicy
    initialManagement = Secret(acl.tokens.initialManagement)
    self.dataDirectory = dataDirectory
    isDryRun = acl.dryRun
    listsKeysByPolicy = acl.enableKeyListPolicy
    primary = PrimaryDatacenter(configuration)
  }
}

extension PrimaryDatacenter {
  /// Nil in the primary datacenter itself.
  init?(_ configuration: RuntimeConfiguration) {
    let name = configuration.primaryDatacenter
    let acl = configuration.acl
    if name.isEmpty || name == configuration.datacenter { return nil }
    self.init(name)
    replicatesTokens = acl.enableTokenReplication
    replicationToken = Secret(acl.tokens.replication)
    tokenTTL = acl.tokenTTL
    downPolicy = DownPolicy(rawValue: acl.downPolicy) ?? .extendCache
  }
}

extension RemoteTokenResolver.Settings {
  /// Nil when ACLs are disabled.
  init?(_ configuration: RuntimeConfiguration) {
    let acl = configuration.acl
    guard acl.enabled else { return nil }
    self.init(nodeName: configuration.nodeName)
    scope = configuration.scope
    fallback = acl.defaultPolicy == "deny" ? .deny : .allow
    downPolicy = DownPolicy(rawValue: acl.downPolicy) ?? .extendCache
    tokenTTL = acl.tokenTTL
    policyTTL = acl.policyTTL
    roleTTL = acl.roleTTL > .zero ? acl.roleTTL : acl.policyTTL
  }
}
