/// The health of a node or service, worst last.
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

/// Ids that checks carry by convention.
public enum CheckID {
  /// The check that says whether the agent of a node answers.
  public static let serfHealth = "serfHealth"
  public static let nodeMaintenance = "_node_maintenance"
  public static let serviceMaintenancePrefix = "_service_maintenance:"
}

extension CheckStatus {
  /// The worst of the checks of an instance: its own and those of its node. Maintenance is worse than critical.
  public static func aggregate(_ checks: [HealthCheck]) -> CheckStatus {
    checks.map { $0.isMaintenance ? .maintenance : $0.health }.max() ?? .passing
  }
}

extension HealthCheck {
  /// The status, which is text, as one that counts: whatever Consul does not know is critical.
  public var health: CheckStatus { min(CheckStatus(rawValue: status) ?? .critical, .critical) }

  fileprivate var isMaintenance: Bool {
    checkID == CheckID.nodeMaintenance || checkID.hasPrefix(CheckID.serviceMaintenancePrefix)
  }
}

extension [Row<HealthCheck>] {
  /// Whether an instance with these checks is given to those who look for the service: none of them is critical, or all pass.
  ///
  /// - Parameter ignored: ids of checks that do not count.
  public func areHealthy(onlyPassing: Bool, ignoring ignored: [String] = []) -> Bool {
    allSatisfy { check in
      let status = check.value.status
      if status == CheckStatus.passing.rawValue { return true }
      if !onlyPassing, status != CheckStatus.critical.rawValue { return true }
      return ignored.contains(check.value.checkID)
    }
  }
}
