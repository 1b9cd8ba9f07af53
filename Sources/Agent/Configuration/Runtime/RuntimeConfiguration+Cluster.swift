package import Model

// How the agent joins the cluster and stays in it.
extension RuntimeConfiguration {
  package struct Join: Sendable, Equatable {
    /// Addresses, names or queries (`JoinEntry`), with templates expanded.
    package var lan: [String]
    package var lanInterval: GoDuration
    /// 0: unlimited.
    package var lanMaxAttempts: Int
    package var wan: [String]
    package var wanInterval: GoDuration
    package var wanMaxAttempts: Int
    package var primaryGateways: [String]
    package var primaryGatewaysInterval: GoDuration
    /// 0: the default of 72 hours.
    package var reconnectTimeoutLAN: GoDuration
    package var reconnectTimeoutWAN: GoDuration

    init(_ reader: inout SettingReader) {
      lan = reader.expandedStrings("retry_join")
      lanInterval = reader.duration("retry_interval")
      lanMaxAttempts = reader.int("retry_max")
      wan = reader.expandedStrings("retry_join_wan")
      wanInterval = reader.duration("retry_interval_wan")
      wanMaxAttempts = reader.int("retry_max_wan")
      primaryGateways = reader.expandedStrings("primary_gateways")
      primaryGatewaysInterval = reader.duration("primary_gateways_interval")
      reconnectTimeoutLAN = reader.duration("reconnect_timeout")
      reconnectTimeoutWAN = reader.duration("reconnect_timeout_wan")
    }
  }

  package struct Gossip: Sendable, Equatable {
    package var gossipInterval: GoDuration
    package var gossipNodes: Int
    package var probeInterval: GoDuration
    package var probeTimeout: GoDuration
    package var suspicionMultiplier: Int
    package var retransmitMultiplier: Int

    init(_ reader: inout SettingReader, _ block: String) {
      gossipInterval = reader.duration("\(block).gossip_interval")
      gossipNodes = reader.int("\(block).gossip_nodes")
      probeInterval = reader.duration("\(block).probe_interval")
      probeTimeout = reader.duration("\(block).probe_timeout")
      suspicionMultiplier = reader.int("\(block).suspicion_mult")
      retransmitMultiplier = reader.int("\(block).retransmit_mult")
    }
  }

  /// Encryption of gossip.
  package struct Encryption: Sendable, Equatable {
    /// Base64; empty: none.
    package var key: String
    package var verifyIncoming: Bool
    package var verifyOutgoing: Bool
    package var disableKeyringFile: Bool

    init(_ reader: SettingReader) {
      key = reader.string("encrypt")
      verifyIncoming = reader.bool("encrypt_verify_incoming")
      verifyOutgoing = reader.bool("encrypt_verify_outgoing")
      disableKeyringFile = reader.bool("disable_keyring_file")
    }
  }

  package struct Raft: Sendable, Equatable {
    package enum Backend: String, Sendable, CaseIterable { case `default`, boltdb, wal }

    package var protocolVersion: Int
    /// With `raft_multiplier` applied.
    package var electionTimeout: GoDuration
    package var heartbeatTimeout: GoDuration
    package var leaderLeaseTimeout: GoDuration
    package var snapshotThreshold: Int
    package var snapshotInterval: GoDuration
    package var trailingLogs: Int
    package var comparisonInterval: GoDuration
    package var preVoteDisabled: Bool
    package var backend: Backend
    package var segmentSizeMiB: Int
    package var coordinateUpdatePeriod: GoDuration
    package var coordinateUpdateBatchSize: Int
    package var coordinateUpdateMaxBatches: Int

    init(_ reader: inout SettingReader) {
      protocolVersion = reader.int("raft_protocol")
      let multiplier = reader.int("performance.raft_multiplier")
      electionTimeout = reader.duration("consul.raft.election_timeout") * multiplier
      heartbeatTimeout = reader.duration("consul.raft.heartbeat_timeout") * multiplier
      leaderLeaseTimeout = reader.duration("consul.raft.leader_lease_timeout") * multiplier
      snapshotThreshold = reader.int("raft_snapshot_threshold")
      snapshotInterval = reader.duration("raft_snapshot_interval")
      trailingLogs = reader.int("raft_trailing_logs")
      comparisonInterval = reader.duration("state_comparison_interval")
      preVoteDisabled = reader.bool("raft_prevote_disabled")
      backend = reader.choice("raft_logstore.backend", as: Backend.self) ?? .default
      segmentSizeMiB = reader.int("raft_logstore.wal.segment_size_mb")
      coordinateUpdatePeriod = reader.duration("consul.coordinate.update_period")
      coordinateUpdateBatchSize = reader.int("consul.coordinate.update_batch_size")
      coordinateUpdateMaxBatches = reader.int("consul.coordinate.update_max_batches")
    }
  }

  /// The initial autopilot configuration of a new cluster.
  package struct Autopilot: Sendable, Equatable {
    package var cleanupDeadServers: Bool
    package var lastContactThreshold: GoDuration
    package var maxTrailingLogs: Int
    package var minQuorum: Int
    package var serverStabilizationTime: GoDuration
    package var redundancyZoneTag: String
    package var disableUpgradeMigration: Bool
    package var upgradeVersionTag: String

    init(_ reader: inout SettingReader) {
      cleanupDeadServers = reader.bool("autopilot.cleanup_dead_servers")
      lastContactThreshold = reader.duration("autopilot.last_contact_threshold")
      maxTrailingLogs = reader.int("autopilot.max_trailing_logs")
      minQuorum = reader.int("autopilot.min_quorum")
      serverStabilizationTime = reader.duration("autopilot.server_stabilization_time")
      redundancyZoneTag = reader.string("autopilot.redundancy_zone_tag")
      disableUpgradeMigration = reader.bool("autopilot.disable_upgrade_migration")
      upgradeVersionTag = reader.string("autopilot.upgrade_version_tag")
    }
  }

  package struct Performance: Sendable, Equatable {
    package var leaveDrainTime: GoDuration
    package var raftMultiplier: Int
    package var rpcHoldTimeout: GoDuration
    package var grpcKeepaliveInterval: GoDuration
    package var grpcKeepaliveTimeout: GoDuration
    package var enableXDSLoadBalancing: Bool

    init(_ reader: inout SettingReader) {
      leaveDrainTime = reader.duration("performance.leave_drain_time")
      raftMultiplier = reader.int("performance.raft_multiplier")
      rpcHoldTimeout = reader.duration("performance.rpc_hold_timeout")
      grpcKeepaliveInterval = reader.duration("performance.grpc_keepalive_interval")
      grpcKeepaliveTimeout = reader.duration("performance.grpc_keepalive_timeout")
      enableXDSLoadBalancing = reader.bool("performance.enable_xds_load_balancing")
    }
  }

  /// How often agents send their network coordinates.
  package struct Coordinates: Sendable, Equatable {
    package var intervalMinimum: GoDuration
    /// Per second, for all agents of a datacenter together.
    package var rateTarget: Double

    init(_ reader: inout SettingReader) {
      intervalMinimum = reader.interval("sync_coordinate_interval_min")
      rateTarget = reader.double("sync_coordinate_rate_target")
      if rateTarget <= 0 {
        reader.problem("sync_coordinate_rate_target: invalid value: \(rateTarget). Must be greater than zero")
      }
    }
  }

  /// The agent's cache.
  package struct Cache: Sendable, Equatable {
    /// Refreshes of one entry per second; infinite unless set.
    package var entryFetchRate: Double
    package var entryFetchMaxBurst: Int

    init(_ reader: SettingReader) {
      let rate =
        reader.values["cache.entry_fetch_rate"] == nil ? Double.infinity : reader.double("cache.entry_fetch_rate")
      entryFetchRate = rate
      entryFetchMaxBurst = reader.int("cache.entry_fetch_max_burst")
    }
  }

  /// The options for the last good answers, which a client agent serves while no server is reachable.
  package struct LastGoodAnswers: Sendable, Equatable {
    package var enabled: Bool
    package var ageMax: GoDuration
    /// In bytes.
    package var sizeMax: Int
    package var persists: Bool
    package var servesDefaultReads: Bool
    package var services: [String]
    package var keyPrefixes: [String]

    init(_ reader: inout SettingReader) {
      enabled = reader.bool("last_good_answers.enabled")
      ageMax = reader.duration("last_good_answers.max_age")
      sizeMax = reader.int("last_good_answers.max_bytes")
      persists = reader.bool("last_good_answers.persist")
      services = Set(reader.strings("last_good_answers.services").map(\.folded)).sorted()
      servesDefaultReads = reader.bool("last_good_answers.default_reads")
      keyPrefixes = reader.strings("last_good_answers.key_prefixes")
      if keyPrefixes.count > 64 { reader.problem("last_good_answers.key_prefixes: list at most 64") }
      if keyPrefixes.contains(where: { $0.isEmpty || $0.hasPrefix("/") }) {
        reader.problem("last_good_answers.key_prefixes: a prefix is empty or begins with a slash")
      }
      if ageMax < .seconds(1) { reader.problem("last_good_answers.max_age: choose 1s or more, or set enabled = false") }
      if !(64 << 10...1 << 30).contains(sizeMax) {
        reader.problem("last_good_answers.max_bytes: choose 65536 to 1073741824")
      }
      if services.count > 1024 { reader.problem("last_good_answers.services: list at most 1024") }
      if services.contains("") { reader.problem("last_good_answers.services: a name is empty") }
    }
  }
}
