import Logging
import Model

// What is wrong with credentials that are up to date.

extension EnrollmentKeeper {
  private var shortcomings: [Finding] {
    var found: [Finding] = []
    if let problem = agent.enrollment.storageProblem {
      let effect =
        agent.isServer
        ? "A change of keys waits for this server until then." : "After a restart, it asks the servers again."
      found.append(
        Finding(
          "enrollment", .warning,
          "\(agent.nodeName) cannot store its credentials, and uses them from memory: \(problem).",
          remedy:
            "Free some space in its data directory, or repair the disk. The agent keeps trying to store them. \(effect)"
        ))
    }
    if let refused = credentials?.refusedNames, !refused.isEmpty {
      found.append(
        Finding(
          "enrollment", .warning,
          "The certificate of \(agent.nodeName) lacks some of the configured names: \(refused.joined(separator: "; ")).",
          remedy: "Remove these names from enrollment.certificate_names, and restart the agent."
        ))
    }
    return found
  }

  func reportShortcomings() {
    let found = shortcomings
    let logged = exchange(&loggedShortcomings, with: found.map(\.text))
    for finding in found where !logged.contains(finding.text) { logger.warning("\(finding.text) \(finding.remedy)") }
    agent.findings.set(found, for: "enrollment shortcomings")
  }
}
