import Model

/// Derives the health of an alias check from its target.
struct AliasHealth: Sendable {
  let target: AliasTarget
  /// The alias check itself, which must be ignored on its own node.
  let ownID: String
  let ownNode: String

  /// The worst of the target's checks. The health of a service includes that of its node.
  func result(_ view: AliasView) -> ProbeResult {
    if !target.serviceID.isEmpty && !view.serviceExists {
      return .critical("Service \(target.serviceID) could not be found on node \(target.node)")
    }
    let isOwnNode = target.node.isEmpty || target.node.lowercased() == ownNode.lowercased()
    let checks = view.checks.filter { check in
      (check.serviceID.isEmpty || check.serviceID == target.serviceID) && !(isOwnNode && check.checkID == ownID)
    }
    // The first of several equally bad checks is reported.
    guard let worst = checks.max(by: { $0.health < $1.health }) else { return .passing("No checks found.") }
    if worst.health == .passing { return .passing("All checks passing.") }
    return ProbeResult(status: worst.health, output: "Aliased check \"\(worst.name)\" failing: \(worst.output)")
  }
}
