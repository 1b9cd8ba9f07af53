package import Model

/// A reason why an agent cannot work with the servers.
package struct AgentProblem: Record {
  package enum Cause: String, FieldChoice {
    case unreachable, authority, validity, handshake, gossipKey, noServer, otherCluster, token, credentials, noCalls
    case noAnswers

    /// Classifies the description of a failed connection to the server port, from either end.
    package init(failure text: String) {
      let phrases: [(String, Cause)] = [
        ("expired", .validity), ("unknown authority", .authority), ("unknown certificate", .authority),
        ("bad certificate", .authority), ("tls:", .handshake), ("auto_encrypt", .handshake), ("EOF", .handshake),
        ("session shutdown", .handshake), (MatchedPhrase.noServers, .noServer),
      ]
      self = phrases.first { text.contains($0.0) }?.1 ?? .unreachable
    }
  }

  /// The agent's name, with its partition unless that is the default. An IP address if the name is not known.
  package var agent = ""
  package var cause = Cause.unreachable
  /// The server that the agent cannot connect to; "" if the problem concerns all servers.
  package var server = ""
  /// The error, if there is one.
  package var detail = ""

  package init() {}

  package init(_ cause: Cause, agent: String = "", server: String = "", detail: String = "") {
    self.cause = cause
    self.agent = agent
    self.server = server
    self.detail = detail
  }

  package static let schema = Schema<AgentProblem>("AgentProblem") {
    $0.field("Agent", \.agent)
    $0.field("Cause", \.cause)
    $0.field("Server", \.server)
    $0.field("Detail", \.detail)
  }
}

extension AgentProblem {
  /// The name of the gossip query to which agents respond with their problems, and of the RPC method that has a server
  /// send it in all partitions.
  package static let rollCall = "Operator.RollCall"

  /// The value of `server` for a node name. It is limited, because a response in gossip is small.
  package static func name(ofServer name: String) -> String { name.shortened(to: 64) }
}
