import Model
import NIOCore
import ProconsulAuthorization
import ProconsulRaft
import ProconsulTelemetry

/// Why a request was not executed.
package enum ServerError: Error, Equatable, CustomStringConvertible {
  case noLeader
  /// A client agent that knows no server.
  case noServers
  case noPathToDatacenter(String)
  /// The datacenter is known, but none of its servers is alive.
  case datacenterUnreachable(String)
  case permissionDenied(String)
  /// The token lacks a permission.
  indirect case denied(AccessRefusal)
  case tokenNotFound
  /// The same before the ACL system is bootstrapped.
  case notBootstrapped
  /// An ACL object named in the request does not exist.
  case accessObjectNotFound(String)
  /// The request failed validation.
  case invalid(String)
  /// The state machine rejected the command.
  case rejected(String)
  /// The log cannot be written: the disk failed or is full.
  case storage(String)
  case shuttingDown
  /// More requests than `limits.request_limits` allows; `elsewhere` if another server may answer.
  case rateLimited(elsewhere: Bool)
  /// The agent is overloaded (`Overload`); nothing was executed.
  case overloaded(elsewhere: Bool)
  /// An operator has throttled the caller, and too many of its requests are waiting (`ThrottleEnforcer`).
  case throttled
  /// The CA's signing rate limit is exceeded.
  case signingLimit
  /// The request needs the service mesh, which is disabled.
  case meshDisabled
  /// More requests to the servers than `limits.rpc_rate` of the agent allows.
  case tooManyCalls
  /// A peer's secret is wrong, here or in the other cluster.
  case peerRefused(String)
  /// No server of a peer could be reached.
  case peerUnreachable(String)

  package var description: String {
    switch self {
    case .noLeader: MatchedPhrase.noLeader
    case .noServers: "No known Consul servers"
    case .noPathToDatacenter: MatchedPhrase.noPathToDatacenter
    case .datacenterUnreachable: "Remote DC has no server currently reachable"
    case .permissionDenied(let what):
      what.isEmpty ? MatchedPhrase.permissionDenied : "\(MatchedPhrase.permissionDenied): \(what)"
    case .denied(let refusal): refusal.description
    case .tokenNotFound: MatchedPhrase.aclNotFound
    case .notBootstrapped: AccessControlError.notBootstrappedText
    case .accessObjectNotFound(let what): "\(MatchedPhrase.aclNotFound): \(what)"
    case .invalid(let text), .rejected(let text), .storage(let text), .peerRefused(let text),
      .peerUnreachable(let text):
      text
    case .shuttingDown: "server is shutting down"
    case .rateLimited(true): MatchedPhrase.serverRateLimit
    // Includes the phrase that makes Consul's agents retry.
    case .overloaded(let elsewhere): "\(MatchedPhrase.overloaded): \(Self.rateLimited(elsewhere: elsewhere))"
    case .throttled: "\(MatchedPhrase.rateLimitExceeded): an operator has throttled this token or address"
    case .signingLimit: MatchedPhrase.signingRateLimit
    case .meshDisabled: MatchedPhrase.meshDisabled
    case .rateLimited(false):
      MatchedPhrase.leaderRateLimit
    case .tooManyCalls: MatchedPhrase.agentRateLimit
    }
  }
}

extension ServerError {
  /// Whether this is an ACL denial rather than a failure.
  package var isRefusal: Bool {
    switch self {
    case .permissionDenied, .denied, .tokenNotFound, .notBootstrapped, .peerRefused: true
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
