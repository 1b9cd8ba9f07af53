/// The health of a node or service, ordered from best to worst.
public enum CheckStatus: String, Sendable, CaseIterable, Comparable {
  case passing, warning, critical, maintenance

  private var rank: Int {
    switch self {
    case .passing: 0
    case .warning: 1
    case .critical: 2
    case .maintenance: 3
    }
  }

  public static func < (a: CheckStatus, b: CheckStatus) -> Bool { a.rank < b.rank }
}

/// Well-known check ids.
public enum CheckID {
  /// The check that reports whether a node's agent is alive in gossip.
  public static let serfHealth = "serfHealth"
  public static let nodeMaintenance = "_node_maintenance"
  public static let serviceMaintenancePrefix = "_service_maintenance:"

  /// The ID of the central maintenance check for an instance, or for the node if `serviceID` is "". Clients recognise
  /// maintenance by the ID's prefix.
  public static func centralMaintenance(of serviceID: String) -> String {
    serviceMaintenancePrefix + (serviceID.isEmpty ? "_central" : "_central:" + serviceID)
  }
}

extension CheckStatus {
  /// The worst status among an instance's checks and its node's. Maintenance is worse than critical.
  public static func aggregate(_ checks: [HealthCheck]) -> CheckStatus {
    checks.map { $0.isMaintenance ? .maintenance : $0.health }.max() ?? .passing
  }
}

extension HealthCheck {
  /// The parsed status. Unknown values count as critical.
  public var health: CheckStatus { min(CheckStatus(rawValue: status) ?? .critical, .critical) }

  /// The output of an imported check whose instance is in maintenance.
  package static let maintenanceAtPeer = "The instance is in maintenance at the peer."

  /// Whether an imported check reports maintenance. Peers send maintenance as a status, and leaders that run Consul
  /// store that status unchanged.
  package var isMaintenanceAtPeer: Bool {
    status == CheckStatus.maintenance.rawValue || (!peerName.isEmpty && output == Self.maintenanceAtPeer)
  }

  /// Whether the servers maintain the check, rather than the node's agent.
  package var belongsToServers: Bool { checkID == CheckID.serfHealth || isCentralMaintenance }

  package var isCentralMaintenance: Bool { checkID.isSameName(as: CheckID.centralMaintenance(of: serviceID)) }

  fileprivate var isMaintenance: Bool {
    checkID == CheckID.nodeMaintenance || checkID.hasPrefix(CheckID.serviceMaintenancePrefix)
  }
}

extension [Row<HealthCheck>] {
  /// Whether discovery returns an instance with these checks: none is critical or, with `onlyPassing`, all pass.
  ///
  /// - Parameter ignored: the ids of checks to disregard.
  public func areHealthy(onlyPassing: Bool, ignoring ignored: [String] = []) -> Bool {
    allSatisfy { check in
      let status = check.value.status
      if status == CheckStatus.passing.rawValue { return true }
      // Peers report an instance in maintenance with that status.
      let isOut = status == CheckStatus.critical.rawValue || status == CheckStatus.maintenance.rawValue
      if !onlyPassing, !isOut { return true }
      return ignored.contains(check.value.checkID)
    }
  }
}
