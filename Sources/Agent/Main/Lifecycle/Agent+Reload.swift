import Basics
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulControlPlane
import ProconsulDNS
import ProconsulHTTPAPI
import ProconsulKernel
import ProconsulLastGood
import ProconsulLocalAgent
import ProconsulRaft
import ProconsulRoutes
import ProconsulServer
import ProconsulTelemetry
import Synchronization
import TransportSecurity

extension Agent {
  /// Reloads the configuration and applies all reloadable changes, or none.
  ///
  /// - Throws: The first error in the new configuration. The old one then stays in force.
  func reloadConfiguration() async throws {
    try await reloads.run { try await self.reloadNow() }
  }

  private func reloadNow() async throws {
    let loaded = try loader.withLock { $0 }.load()
    for warning in loaded.warnings { logger.warning("\(warning)") }
    if let problem = loaded.configuration.startProblem { throw problem }
    let old = configuration
    let changes = ConfigurationChanges(from: old, to: loaded.configuration)
    if !changes.ignored.isEmpty {
      logger.warning(
        "some configuration changes require a restart",
        metadata: ["options": "\(changes.ignored.joined(separator: ","))"])
    }
    warnAboutInertOptions(loaded.configuration, before: old)
    var new = old.reloaded(with: loaded.configuration)
    try tokenStore.load(into: &new.acl.tokens)
    // Anything that may fail is done before anything changes.
    let changesOfParts = try ReloadPart.allCases.map { [new] part in try change(of: part, to: new) }
    local.pauseSync()
    defer { local.resumeSync() }
    // Only loading the definitions shows whether they are valid. If they are not, it changes nothing.
    try await load(new)
    state.withLock { [new] in $0.configuration = new }
    for change in changesOfParts { change() }
    checkDescriptorLimit()
    logger.info("configuration reloaded")
  }

  /// Rejects certificates that other servers with the same files would not accept. The check is skipped if the current
  /// certificates fail it too, so that other options can still be reloaded.
  private func rehearse(_ next: TransportSecurity, in datacenter: String) throws {
    let now = Int(WallClock.seconds)
    guard security.refusal(by: security, datacenter: datacenter, now: now) == nil else { return }
    if let reason = next.refusal(by: next, datacenter: datacenter, now: now) {
      throw AgentError.configuration("other agents would refuse this server's new certificate: \(reason)")
    }
    guard let reason = next.refusal(by: security, datacenter: datacenter, now: now) else { return }
    logger.warning(
      "agents that still have the former TLS files cannot open new connections to this server: reload them too",
      metadata: ["reason": "\(reason)"])
  }

  /// Prepares the change of one component. Applying it cannot fail.
  private func change(
    of part: ReloadPart, to new: RuntimeConfiguration
  ) throws -> @Sendable () -> Void {
    switch part {
    case .node: return { [local, nodeID] in local.setNode(LocalNode(new, nodeID: nodeID)) }
    case .tokens: return { self.useTokens(new.acl.tokens) }
    case .tls:
      if new.isServer, !security.presentsEnrolledCertificate {
        try rehearse(TransportSecurity(AgentTLSSettings(new)), in: new.datacenter)
      }
      let change = try security.updating(to: AgentTLSSettings(new))
      return { [local, security] in
        change()
        local.replaceCheckTLS(new.checkTLS(security))
      }
    case .logging:
      return { [sinks] in
        guard let level = LogLevel(new.logging.level) else { return }
        for sink in sinks { sink.level = level }
        LogOutput.shared.levelsChanged()
      }
    case .telemetry:
      return {
        self.state.withLock { $0.metrics }?.update(MetricsSettings(new.telemetry), targets: new.telemetry.targets)
      }
    case .dns:
      guard let dns else { return {} }
      return try dns.updating(to: DNSSettings(new))
    case .http: return { self.httpAPI?.update(self.httpSettings(new)) }
    case .checks: return { [local] in local.discardsCheckOutput = new.checkSettings.discardOutput }
    case .cache:
      return { [cache] in cache.setFetchRate(new.cache.entryFetchRate, burst: new.cache.entryFetchMaxBurst) }
    case .lastGoodAnswers:
      guard let lastGood else { return {} }
      return { lastGood.settings = LastGoodSettings(new, path: lastGood.settings.path) }
    case .calls: return { [cluster] in cluster.setLimits(new.limits) }
    case .requestLimits: return { [server] in server?.setRequestLimits(RequestLimits(new.limits)) }
    case .proxies:
      let rate = new.limits.xdsUpdateMaxPerSecond
      return { self.state.withLock { $0.proxies }?.plane.updatesPerSecond = rate }
    case .snapshots: return { [server] in server?.raft.setSnapshotPolicy(ServerSetup.snapshots(new)) }
    case .subjects: return { [server] in server?.setSubjectSettings(new.subjectSettings) }
    case .configEntries:
      let entries = try ServerSetup.initialConfigEntries(new)
      return { [server] in server?.setInitialConfigEntries(entries) }
    // Already loaded by `reloadNow`.
    case .definitions: return {}
    case .watches: return try watches.following(new)
    }
  }

  /// The settings of the HTTP API.
  func httpSettings(_ configuration: RuntimeConfiguration) -> HTTPSettings {
    var settings = HTTPSettings(configuration)
    settings.defaultToken = { [credentials] in credentials.user }
    return settings
  }

  /// Logs a warning for each configured option that has no effect.
  ///
  /// - Parameter before: the previous configuration; nil at start. Its warnings are not repeated.
  func warnAboutInertOptions(_ configuration: RuntimeConfiguration, before: RuntimeConfiguration? = nil) {
    let known = Set(before?.inertWarnings ?? [])
    for warning in configuration.inertWarnings where !known.contains(warning) { logger.warning("\(warning)") }
  }

  /// Applies new settings from the servers, as far as they are reloadable.
  func automaticSettingsChanged() {
    guard let automatic else { return }
    loader.withLock { $0.automatic = automatic.values }
    Task {
      do {
        try await reloadConfiguration()
      } catch {
        logger.error("failed to reload the configuration", metadata: ["error": "\(error)"])
      }
    }
  }
}
