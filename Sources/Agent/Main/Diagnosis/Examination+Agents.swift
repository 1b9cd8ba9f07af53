import Model
import ProconsulOperator
import ProconsulServer

// The agents that cannot work with the servers, by cause.

extension Examination {
  var agentFindings: [Finding] {
    // A server that has failed has a finding of its own.
    let running = Set(
      members.filter { $0.status == .alive && !$0.isClient }.map { AgentProblem.name(ofServer: $0.name) })
    let reported = agentProblems.filter { $0.server.isEmpty || running.contains($0.server) }
    let known = reported + refusedCallers(besides: Set(reported.map(\.agent)))
    let all = known + clientsWithoutCalls.subtracting(known.map(\.agent)).map { AgentProblem(.noCalls, agent: $0) }
    let groups = Dictionary(grouping: all) { "\($0.cause.rawValue) \($0.server)" }.sorted { $0.key < $1.key }
    let cutOff = Set(reported.filter { $0.server.isEmpty }.map(\.agent))
    return report(
      "agents", groups.compactMap { finding(about: $0.value, cutOff: cutOff) },
      otherwise: "No agent is known to be cut off from the servers.")
  }

  /// - Parameter problems: they have the same cause and server.
  private func finding(about problems: [AgentProblem], cutOff: Set<String>) -> Finding? {
    guard let first = problems.min(by: { $0.agent < $1.agent }) else { return nil }
    // What a server observes is not verified, so only an agent's own word is critical.
    let isOutage = first.server.isEmpty && ![.token, .credentials, .gossipKey, .noAnswers].contains(first.cause)
    let status: Finding.Status = isOutage && problems.contains { cutOff.contains($0.agent) } ? .critical : .warning
    let names = list(Array(Set(problems.map(\.agent))))
    return Finding("agents", status, first.sentence(about: names), remedy: first.cause.remedy(isEnrolled: isEnrolled))
  }

  /// Names a caller if exactly one member has its address, and leaves it out if that member has spoken for itself.
  private func refusedCallers(besides explained: Set<String>) -> [AgentProblem] {
    let refused = reports.flatMap { $0.vitals?.callers.refused ?? [] }
    if refused.isEmpty { return [] }
    let present = (members + partitions.values.joined()).filter { $0.status != .left }
    let byAddress = Dictionary(grouping: present, by: \.address)
    return refused.compactMap { problem in
      let labels = byAddress[problem.agent, default: []].map(\.label)
      if problem.cause != .gossipKey, labels.contains(where: explained.contains) { return nil }
      return AgentProblem(problem.cause, agent: labels.count == 1 ? labels[0] : problem.agent, detail: problem.detail)
    }
  }

  /// The client agents that every server misses. A server that has not reported may be serving them.
  private var clientsWithoutCalls: Set<String> {
    let servers = reports.filter { !$0.address.isEmpty }.map { $0.vitals?.callers ?? CallerObservations() }
    return servers.reduce(Set(servers.flatMap(\.lost))) { $0.intersection($1.absent) }
  }
}
