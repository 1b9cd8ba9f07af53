import Logging
import Model
import ProconsulOperator

// What is wrong with credentials that are up to date.

extension EnrollmentKeeper {
  private var shortcomings: [(summary: String, remedy: String)] {
    var found: [(summary: String, remedy: String)] = []
    if let problem = agent.enrollment.storageProblem {
      let effect =
        agent.isServer
        ? "A change of keys waits for this server until then." : "After a restart, it asks the servers again."
      found.append(
        (
          "\(agent.nodeName) cannot store its credentials, and uses them from memory: \(problem).",
          "Free some space in its data directory, or repair the disk. The agent keeps trying to store them. \(effect)"
        ))
    }
    if let refused = credentials?.refusedNames, !refused.isEmpty {
      found.append(
        (
          "The certificate of \(agent.nodeName) lacks some of the configured names: \(refused.joined(separator: "; ")).",
          "Remove these names from enrollment.certificate_names, and restart the agent."
        ))
    }
    return found
  }

  func reportShortcomings() {
    let found = shortcomings
    let logged = exchange(&loggedShortcomings, with: found.map(\.summary))
    for (summary, remedy) in found where !logged.contains(summary) { logger.warning("\(summary) \(remedy)") }
    agent.findings.set(
      found.map { Diagnosis.Finding("enrollment", .warning, $0.summary, remedy: $0.remedy) },
      for: "enrollment shortcomings")
  }
}
