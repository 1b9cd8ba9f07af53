import ProconsulSystem

/// The agent's configured tokens. They are read for every request and DNS lookup that has no token of its own.
package final class AgentCredentials: Sendable {
  private let tokens = Striped((user: "", agent: "", dns: "", others: [String]()))

  package init() {}

  package func set(user: String, agent: String, dns: String, others: [String]) {
    tokens.updateAll { $0 = (user, agent, dns, others) }
  }

  /// For requests without a token.
  package var user: String { tokens.withOwn { $0.user } }
  /// For the agent's own requests; defaults to the default token.
  package var agent: String { tokens.withOwn { $0.agent.isEmpty ? $0.user : $0.agent } }
  /// For DNS lookups.
  package var dns: String { tokens.withOwn { $0.dns.isEmpty ? $0.user : $0.dns } }
  /// All tokens that the agent may need at any time.
  package var own: [String] { tokens.withOwn { [$0.agent, $0.user, $0.dns] + $0.others } }
}
