import Model

/// Builds a `RuntimeConfiguration` from merged values: it converts each value to its type, derives dependent ones, and
/// validates the result (`Validation`).
struct RuntimeBuilder {
  private(set) var warnings: [String] = []
  private var reader: SettingReader
  private let host: HostEnvironment
  private let interfaces: [NetworkInterface]
  private let isDevelopment: Bool
  /// Whether the values include the settings from the servers.
  var knowsServerSettings = false
  private let isServer: Bool
  private let enrollment: RuntimeConfiguration.Enrollment

  init(_ values: SettingValues, isDevelopment: Bool, host: HostEnvironment) {
    self.host = host
    self.isDevelopment = isDevelopment
    interfaces = host.interfaces()
    var reader = SettingReader(values, interfaces: interfaces)
    enrollment = .init(&reader, host)
    self.reader = reader
    isServer = reader.bool("server")
  }

  mutating func build(sourcePaths: [String]) throws(ConfigurationError) -> RuntimeConfiguration {
    let ports = RuntimeConfiguration.Ports(&reader, isServer: isServer)
    let addresses = try AddressResolver.resolve(&reader, ports: ports, interfaces: interfaces)
    let tls = try RuntimeConfiguration.TLS(&reader)
    let telemetry = RuntimeConfiguration.Telemetry(&reader, warnings: &warnings)
    let services = try services()
    let checks = try checks()
    let datacenter = reader.string("datacenter").lowercased()
    let primary = reader.string("primary_datacenter")
    let bootstrap = bootstrap()
    var configuration = RuntimeConfiguration(
      settings: reader.values, isDevelopment: isDevelopment, isServer: isServer, datacenter: datacenter,
      primaryDatacenter: primary.isEmpty ? datacenter : primary.lowercased(), namesPrimaryDatacenter: !primary.isEmpty,
      nodeName: nodeName(),
      nodeID: reader.string("node_id").lowercased(), nodeMeta: reader.stringMap("node_meta"),
      disableHostNodeID: reader.bool("disable_host_node_id"), locality: locality(),
      dataDirectory: reader.string("data_dir"), pidFile: reader.string("pid_file"),
      autoReload: reader.bool("auto_reload_config"), sourcePaths: sourcePaths,
      leaveOnTerminate: reader.values.optionalBool("leave_on_terminate") ?? !isServer,
      skipLeaveOnInterrupt: reader.values.optionalBool("skip_leave_on_interrupt") ?? isServer,
      rejoinAfterLeave: reader.bool("rejoin_after_leave"),
      serverRejoinAgeMax: reader.duration("server_rejoin_age_max"), bootstrap: bootstrap.alone,
      bootstrapExpect: bootstrap.expected, sessionTTLMin: reader.duration("session_ttl_min"),
      defaultQueryTime: reader.duration("default_query_time"), maxQueryTime: reader.duration("max_query_time"),
      discoveryMaxStale: reader.duration("discovery_max_stale"),
      useStreamingBackend: reader.bool("use_streaming_backend"), enableStreaming: reader.bool("rpc.enable_streaming"),
      protocolVersion: reader.int("protocol"), disableCoordinates: reader.bool("disable_coordinates"),
      disableRemoteExec: reader.bool("disable_remote_exec"),
      translateWANAddresses: reader.bool("translate_wan_addrs"), experiments: reader.strings("experiments"),
      peeringEnabled: reader.bool("peering.enabled"), hasTenancy: reader.values.hasTenancy, scope: scope,
      claimsEnterprise: reader.bool("tenancy.claim_enterprise"),
      readReplica: reader.bool("read_replica"), ports: ports,
      addresses: addresses, unixSockets: .init(reader), join: .init(&reader), gossipLAN: .init(&reader, "gossip_lan"),
      gossipWAN: .init(&reader, "gossip_wan"), coordinates: .init(&reader), encryption: .init(reader),
      raft: .init(&reader),
      autopilot: .init(&reader), performance: .init(&reader), dns: .init(&reader), http: .init(&reader),
      ui: .init(reader), limits: .init(&reader), checkSettings: .init(&reader), externalChecks: .init(&reader),
      acl: .init(&reader), tls: tls,
      autoEncrypt: .init(&reader), autoConfig: .init(&reader, host), enrollment: enrollment,
      localSnapshots: .init(&reader), connect: .init(reader), logging: .init(&reader),
      telemetry: telemetry, tracing: .init(&reader), audit: .init(&reader), cache: .init(reader),
      lastGoodAnswers: .init(&reader),
      services: services, checks: checks,
      watches: reader.values.list("watches").map { DynamicMap($0.object ?? .init()) },
      configEntriesToBootstrap: reader.values.list("config_entries.bootstrap").map { DynamicMap($0.object ?? .init()) },
      defaultIntentionPolicy: reader.string("default_intention_policy"))
    // The Connect CA issues the certificates for agents.
    if configuration.autoConfig.enabled || configuration.autoConfig.authorizer.enabled {
      configuration.connect.enabled = true
    }
    reader.subjectSettings()
    configuration.requireDurations(&reader)
    guard reader.problems.isEmpty else { throw .invalidValues(reader.problems) }
    warnings += reader.warnings
    warnings += try Validation.check(configuration, host: host)
    // `bootstrap_expect = 1` means `bootstrap`.
    if configuration.bootstrapExpect == 1 {
      configuration.bootstrap = true
      configuration.bootstrapExpect = 0
    }
    return configuration
  }

  private func nodeName() -> String {
    let name = reader.values["node_name"]?.string ?? host.hostName()
    return name.trimmed
  }

  private func locality() -> Locality? {
    let region = reader.string("locality.region")
    let zone = reader.string("locality.zone")
    guard !region.isEmpty || !zone.isEmpty else { return nil }
    var locality = Locality()
    locality.region = region
    locality.zone = zone
    return locality
  }

  private func bootstrap() -> (alone: Bool, expected: Int) {
    (reader.bool("bootstrap"), reader.int("bootstrap_expect"))
  }

  // MARK: Definitions

  private mutating func services() throws(ConfigurationError) -> [ServiceDefinition] {
    var result: [ServiceDefinition] = []
    // `services` blocks come before `service` blocks, as in Consul.
    for block in reader.values.list("services") + reader.values.list("service") {
      let members = block.object ?? DynamicObject()
      do throws(DecodingError) {
        result.append(try ServiceDefinition(configuration: members))
      } catch {
        reader.problem(Self.problem(error, "service[\(members["name"]?.string ?? "")]"))
      }
    }
    for service in result {
      try Self.validate(service)
      try validate(service.scope, of: "service \"\(service.name)\"")
    }
    return result
  }

  private var scope: Scope { Scope(partition: reader.values.hasTenancy ? reader.string("partition") : "") }

  private func validate(_ scope: Scope, of definition: String) throws(ConfigurationError) {
    if scope.isDefault { return }
    // An enrolled agent learns from the servers its partition, and whether namespaces are enabled. The configuration is
    // validated again at that point.
    if enrollment.isInUse, !knowsServerSettings { return }
    guard scope.isDefaultPartition || scope.isInSamePartition(as: self.scope) else {
      throw .invalid("\(definition): it names a partition other than the agent's; remove partition")
    }
    guard reader.values.hasTenancy || reader.bool("auto_config.enabled") else {
      throw .invalid("\(definition): a namespace needs tenancy.enabled")
    }
    if let problem = scope.nameProblem { throw .invalid("\(definition): \(problem)") }
  }

  private static func validate(_ service: ServiceDefinition) throws(ConfigurationError) {
    if service.name.isEmpty { throw .invalid("service \"\(service.effectiveID)\": name is missing") }
    for check in service.allChecks {
      if let problem = check.problemText ?? check.statusProblem {
        throw .invalid("service \"\(service.name)\": check \"\(check.name)\": \(problem)")
      }
    }
  }

  private mutating func checks() throws(ConfigurationError) -> [CheckDefinition] {
    var result: [CheckDefinition] = []
    for block in reader.values.list("checks") + reader.values.list("check") {
      do throws(DecodingError) {
        result.append(try CheckDefinition(from: block, DecodingContext(.configuration)))
      } catch {
        reader.problem(Self.problem(error, "check[\(block["id"]?.string ?? block["name"]?.string ?? "")]"))
      }
    }
    for check in result {
      if let problem = check.type.problemText ?? check.type.statusProblem {
        throw .invalid("check \"\(check.type.name)\": \(problem)")
      }
    }
    for check in result { try validate(check.scope, of: "check \"\(check.type.name)\"") }
    return result
  }

  private static func problem(_ error: DecodingError, _ block: String) -> String {
    switch error {
    case .invalid(let path, let reason): "\(block).\(path.lowercased()): \(reason)"
    case .mismatch(let path, let found, let expected): "\(block).\(path.lowercased()): \(found) instead of \(expected)"
    case .unknownField(_, let name): "\(block): unknown key \(name)"
    }
  }
}

extension RuntimeConfiguration {
  /// Validates durations that no component uses.
  fileprivate func requireDurations(_ reader: inout SettingReader) {
    _ = reader.duration("reporting.snapshot_retention_time")
  }
}
