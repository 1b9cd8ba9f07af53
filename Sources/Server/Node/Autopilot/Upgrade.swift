import Model
import ProconsulKernel
import ProconsulOperator
import ProconsulRaft

/// The servers by whether they have the newest version, while `UpgradeVersionTag` is set.
struct Upgrade {
  let newer: [AutopilotState.Server]
  let older: [AutopilotState.Server]
  /// Whether there are enough newer servers to replace the older ones.
  let isReady: Bool
  /// How many voters the datacenter needs until then.
  let leastVoters: Int
  private let targetVersion: String
  private let isDisabled: Bool

  /// - Parameters:
  ///   - servers: all but the read replicas.
  ///   - leastServers: the size that the operator gave the cluster. Without it, an upgrade in place would look complete as
  ///     soon as half of the servers are newer.
  init?(
    _ servers: [AutopilotState.Server], usable: Set<ServerID>, configuration: AutopilotConfiguration, leastServers: Int
  ) {
    guard !configuration.upgradeVersionTag.isEmpty else { return nil }
    // A newer server that is gone for good leaves nothing to upgrade to.
    let present = servers.filter { $0.observation.nodeStatus == "alive" }
    guard let target = present.max(by: { $0.version < $1.version }) else { return nil }
    targetVersion = target.observation.upgradeVersion
    isDisabled = configuration.disableUpgradeMigration
    newer = servers.filter { $0.version >= target.version }
    older = servers.filter { $0.version < target.version }
    let fit = newer.filter { usable.contains($0.id) && $0.isHealthy }
    let least = max(leastServers, servers.count(where: \.observation.isVoter) >= 3 ? 3 : 1)
    isReady = fit.seats >= older.seats && fit.count >= least
    leastVoters = max(older.seats, min(least, max(servers.seats, 3)))
  }

  var isUnderWay: Bool { !isDisabled && !older.isEmpty }

  /// - Parameter all: including the read replicas.
  func progress(_ steps: [VoterPlan.Step], among all: [AutopilotState.Server]) -> UpgradeProgress {
    UpgradeProgress(status(steps, all), targetVersion: targetVersion)
  }

  private func status(_ steps: [VoterPlan.Step], _ all: [AutopilotState.Server]) -> UpgradeProgress.Status {
    if isDisabled { return .disabled }
    let outdated = all.count { $0.version < ReleaseNumber(upgradeVersion: targetVersion) }
    if outdated == 0 { return .idle }
    if isUnderWay, !isReady { return .awaitNewVoters }
    switch steps.first {
    case .promote: return .promoting
    case .transferLeadership: return .leaderTransfer
    case _ where older.contains(where: \.observation.isVoter): return .demoting
    default: return all.count - outdated < outdated ? .awaitNewServers : .awaitServerRemoval
    }
  }
}

extension AutopilotState.Server {
  fileprivate var version: ReleaseNumber { ReleaseNumber(upgradeVersion: observation.upgradeVersion) }
}

extension ReleaseNumber {
  /// Also reads `2`, `2.1` and `v2.1.0`. Anything else is older than all of them.
  fileprivate init(upgradeVersion text: String) {
    let number = text.hasPrefix("v") ? String(text.dropFirst()) : text
    self = ["", ".0", ".0.0"].lazy.compactMap { ReleaseNumber(number + $0) }.first ?? ReleaseNumber(0, 0)
  }
}
