import Model

/// The differences between the running and a new configuration, and which of them take effect without a restart.
package struct ConfigurationChanges: Sendable, Equatable {
  /// Options that a reload applies, in table order.
  package let applied: [String]
  /// Options that need a restart and keep their old value until then.
  package let ignored: [String]

  package var isEmpty: Bool { applied.isEmpty && ignored.isEmpty }

  package init(from old: RuntimeConfiguration, to new: RuntimeConfiguration) {
    let changed = SettingTable.all.filter { old.settings[$0.path] != new.settings[$0.path] }
    applied = changed.filter { $0.reload != nil }.map(\.path)
    ignored = changed.filter { $0.reload == nil }.map(\.path)
  }

}

extension RuntimeConfiguration {
  /// The configuration in effect after a reload: reloadable options from `new`, all others from this one.
  ///
  /// Addresses, ports, names and roles stay the same until the next start.
  package func reloaded(with new: RuntimeConfiguration) -> RuntimeConfiguration {
    var result = self
    for setting in SettingTable.all where setting.reload != nil {
      result.settings[setting.path] = new.settings[setting.path]
    }
    for part in ReloadPart.allCases { result.take(part, from: new) }
    return result
  }

  private mutating func take(_ part: ReloadPart, from new: RuntimeConfiguration) {
    switch part {
    case .node: nodeMeta = new.nodeMeta
    case .tokens:
      let initialManagement = acl.tokens.initialManagement
      acl.tokens = new.acl.tokens
      acl.tokens.initialManagement = initialManagement
    case .tls:
      let name = tls.serverName
      let isAutomatic = tls.grpc.useAutomaticCertificate
      tls = new.tls
      tls.serverName = name
      tls.grpc.useAutomaticCertificate = isAutomatic
    case .logging: logging.level = new.logging.level
    case .telemetry: telemetry.take(new.telemetry)
    case .dns:
      let domains = (dns.domain, dns.altDomain)
      dns = new.dns
      (dns.domain, dns.altDomain) = domains
    case .http:
      http.blockEndpoints = new.http.blockEndpoints
      http.responseHeaders = new.http.responseHeaders
      http.allowWriteFrom = new.http.allowWriteFrom
      limits.httpMaxConnectionsPerClient = new.limits.httpMaxConnectionsPerClient
      discoveryMaxStale = new.discoveryMaxStale
    case .checks: checkSettings.discardOutput = new.checkSettings.discardOutput
    case .cache: cache = new.cache
    case .lastGoodAnswers: lastGoodAnswers = new.lastGoodAnswers
    case .calls:
      limits.rpcClientTimeout = new.limits.rpcClientTimeout
      limits.rpcMaxConnectionsPerClient = new.limits.rpcMaxConnectionsPerClient
      limits.rpcRate = new.limits.rpcRate
      limits.rpcMaxBurst = new.limits.rpcMaxBurst
    case .requestLimits:
      limits.requestMode = new.limits.requestMode
      limits.readRate = new.limits.readRate
      limits.writeRate = new.limits.writeRate
    case .proxies: limits.xdsUpdateMaxPerSecond = new.limits.xdsUpdateMaxPerSecond
    case .snapshots:
      raft.snapshotThreshold = new.raft.snapshotThreshold
      raft.snapshotInterval = new.raft.snapshotInterval
      raft.trailingLogs = new.raft.trailingLogs
    // Subjects read their options directly from `settings`, so there is nothing to copy.
    case .subjects: break
    case .configEntries: configEntriesToBootstrap = new.configEntriesToBootstrap
    case .definitions:
      services = new.services
      checks = new.checks
    case .watches: watches = new.watches
    }
  }
}

extension RuntimeConfiguration.Telemetry {
  fileprivate mutating func take(_ new: Self) {
    allowedPrefixes = new.allowedPrefixes
    // Metric names do not change.
    blockedPrefixes = new.blockedPrefixes.map { $0 == new.superseded ? superseded : $0 }
    filterDefault = new.filterDefault
    statsdAddress = new.statsdAddress
    statsiteAddress = new.statsiteAddress
    dogstatsdAddress = new.dogstatsdAddress
    dogstatsdTags = new.dogstatsdTags
  }
}
