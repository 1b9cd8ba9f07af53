import ProconsulSystem
import Model
import ProconsulEnrollment
import ProconsulKernel

/// Prints the steps of key changes while the leader performs them.
struct ChangeProgress {
  private static let pollInterval = Duration.milliseconds(200)
  /// How long a step can take before the agents that delay it are listed. The list is repeated at the same interval.
  private static let patience = Duration.seconds(5)
  /// How long to keep retrying a failed status request. An election interrupts the reports, but not the change.
  private static let outageMax = Duration.seconds(60)

  private let invocation: Invocation

  init(_ invocation: Invocation) { self.invocation = invocation }

  /// Returns when the changes are complete.
  func follow(_ changes: [KeyChange]) async throws {
    for change in changes {
      var reportedSteps = 0
      var lastReport = ContinuousClock.now
      while case let status = try await status(), status.changes.contains(change) {
        if status.changes.first == change { report(change, from: &reportedSteps, upTo: status.stepsTaken, &lastReport) }
        if ContinuousClock.now > lastReport + Self.patience, !status.waitingFor.isEmpty {
          invocation.console.out("Waiting for \(status.delayers)")
          lastReport = .now
        }
        try await Task.sleep(for: Self.pollInterval)
      }
      report(change, from: &reportedSteps, upTo: KeyChange.stepCount, &lastReport)
      invocation.console.out(change.outcome)
    }
  }

  private func report(
    _ change: KeyChange, from reported: inout Int, upTo taken: Int, _ time: inout ContinuousClock.Instant
  ) {
    checkInvariant(change.steps.count == KeyChange.stepCount, "every step of a key change must have a description")
    while reported < min(taken, KeyChange.stepCount) {
      reported += 1
      invocation.console.out("Step \(reported) of \(KeyChange.stepCount): \(change.steps[reported - 1])")
      time = .now
    }
  }

  private func status() async throws -> EnrollmentStatus {
    let deadline = ContinuousClock.now + Self.outageMax
    while true {
      do {
        return try await EnrollmentCommands.currentStatus(invocation).0
      } catch let failure as CommandFailure {
        guard ContinuousClock.now < deadline else {
          throw CommandFailure(
            "\(failure.text)\nThe change continues. `consul operator enrollment status` shows its progress."
          ).caused(by: failure)
        }
        try await Task.sleep(for: .seconds(1))
      }
    }
  }
}

extension KeyChange {
  fileprivate var steps: [String] {
    switch self {
    case .authority:
      ["agents trust the new CA", "agents get certificates from the new CA", "agents stop trusting the old CA"]
    case .gossipKey: ["agents accept the new gossip key", "agents encrypt with the new key", "agents drop the old key"]
    case .enforcement:
      [
        "agents present their enrolled certificates", "agents verify the servers, and encrypt their gossip",
        "agents refuse everything else",
      ]
    }
  }

  fileprivate var outcome: String {
    switch self {
    case .authority: "Replaced the agent CA"
    case .gossipKey: "Replaced the gossip key"
    case .enforcement: "Enrollment is enforced"
    }
  }
}

extension EnrollmentStatus {
  fileprivate var delayers: String { AgentReleases.abridged(waitingFor).joined(separator: ", ") }

  var report: String {
    var rows = [["Stage:", stage.rawValue]]
    guard let change = changes.first else { return Columns.render(rows + [["Change:", "none in progress"]]) }
    let hasBegun = (1...KeyChange.stepCount).contains(stepsTaken)
    let step =
      hasBegun
      ? "step \(stepsTaken) of \(KeyChange.stepCount): \(change.steps[stepsTaken - 1])"
      : "waiting for all agents to be ready"
    rows.append(["Change:", "\(change.rawValue), \(step)"])
    if !waitingFor.isEmpty { rows.append(["Waiting for:", delayers]) }
    if changes.count > 1 { rows.append(["Next:", changes.dropFirst().map(\.rawValue).joined(separator: ", ")]) }
    return Columns.render(rows)
  }
}
