package import Model

/// An agent's answer to a roll call: why it cannot work with the servers. The examining agent words the finding.
package struct AgentProblem: Record {
  package enum Cause: String, FieldChoice {
    case unreachable, authority, validity, handshake, gossipKey, noServer, otherCluster, token, credentials, noCalls
    case noAnswers
  }

  /// Three problems with details of this length fit into a response in gossip.
  private static let detailBytesMax = 200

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
    self.detail = detail.shortened(to: Self.detailBytesMax)
  }

  /// A failed connection to the server port, as either end has seen it.
  package init(_ failure: ConnectionFailure, agent: String = "", server: String = "") {
    let cause: Cause =
      switch failure.kind {
      case .unreachable, .timedOut, .other: .unreachable
      case .unknownAuthority, .distrusted: .authority
      case .validity: .validity
      case .closed, .plaintext, .certificate, .handshake: .handshake
      }
    self.init(cause, agent: agent, server: server, detail: failure.description)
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
