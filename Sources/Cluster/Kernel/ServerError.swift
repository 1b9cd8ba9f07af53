import Model
import NIOCore
import ProconsulAuthorization
import ProconsulRaft
import ProconsulTelemetry

/// Why a request was not carried out.
package enum ServerError: Error, Equatable, CustomStringConvertible {
  case noLeader
  /// A client agent that knows no server.
  case noServers
  case noPathToDatacenter(String)
  /// The datacenter is known, but none of its servers is alive.
  case datacenterUnreachable(String)
  case permissionDenied(String)
  /// The token lacks a right.
  case denied(AccessRefusal)
  case tokenNotFound
  /// The same in a cluster where nobody has made a token yet.
  case notBootstrapped
  /// Something of access control that is named does not exist.
  case accessObjectNotFound(String)
  /// The request breaks a rule; the text is Consul's.
  case invalid(String)
  /// The state machine refused the command; the text is Consul's.
  case rejected(String)
  /// The log cannot be written: the disk failed or is full.
  case storage(String)
  case shuttingDown
  /// More requests than `limits.request_limits` allows; `elsewhere` if another server may answer.
  case rateLimited(elsewhere: Bool)
  /// More work than the agent can do (`Overload`); nothing was carried out.
  case overloaded(elsewhere: Bool)
  /// More requests for certificates than the authority signs.
  case signingLimit
  /// The request needs the service mesh, which is switched off.
  case meshDisabled
  /// More requests to the servers than `limits.rpc_rate` of the agent allows.
  case tooManyCalls

  package var description: String {
    switch self {
    case .noLeader: "No cluster leader"
    case .noServers: "No known Consul servers"
    case .noPathToDatacenter: "No path to datacenter"
    case .datacenterUnreachable: "Remote DC has no server currently reachable"
    case .permissionDenied(let what): what.isEmpty ? "Permission denied" : "Permission denied: \(what)"
    case .denied(let refusal): refusal.description
    case .tokenNotFound: "ACL not found"
    case .notBootstrapped: AccessControlError.notBootstrappedText
    case .accessObjectNotFound(let what): "ACL not found: \(what)"
    case .invalid(let text), .rejected(let text), .storage(let text): text
    case .shuttingDown: "server is shutting down"
    case .rateLimited(true): "rate limit exceeded, try again later or against a different server"
    // With the words on which agents of Consul try again.
    case .overloaded(let elsewhere): "agent is overloaded: \(Self.rateLimited(elsewhere: elsewhere))"
    case .signingLimit: "Rate limit reached, try again later"
    case .meshDisabled: "Connect must be enabled in order to use this endpoint"
    case .rateLimited(false):
      "rate limit exceeded for operation that can only be performed by the leader, try again later"
    case .tooManyCalls: "RPC rate limit exceeded"
    }
  }
}

extension ServerError {
  /// Whether it says that the token may not have what was asked for, not that something went wrong.
  package var isRefusal: Bool {
    switch self {
    case .permissionDenied, .denied, .tokenNotFound, .notBootstrapped: true
    default: false
    }
  }
}

extension ServerError {
  package init(_ error: RaftError) {
    switch error {
    // A request rejected before it was logged may be retried; after `leadershipLost` it may be in the log.
    case .notLeader, .leadershipTransferInProgress: self = .noLeader
    case .shutDown: self = .shuttingDown
    case .storage(let problem): self = .storage(problem.description)
    default: self = .rejected(error.description)
    }
  }
}
