import Model
import NIOCore
import ProconsulAuthorization
import ProconsulRaft
import ProconsulTelemetry

/// Why a request failed. Code decides by the case, never by the text, which may quote keys and names.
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
  /// The request failed validation: its sender has made a mistake.
  case invalid(String)
  /// Any failure that has no case of its own. A write may or may not have been applied.
  case rejected(String)
  /// A connection failed, a call timed out, or the leader changed. A write may still be applied.
  case interrupted(String)
  /// The prepared query, intention or sameness group does not exist.
  case objectNotFound(String)
  /// The request needs a feature that is turned off, or that not all servers support.
  case featureUnavailable(String)
  /// The server runs a release without this RPC method or kind of config entry.
  case unknownMethod(String)
  case unknownEntryKind(String)
  /// The namespace or its partition is missing or being deleted, or one of its quotas is used up (`NamespaceRefusal`).
  case unwritableNamespace(String)
  case overBudget(String)
  case overWriteRate(String)
  /// The catalog does not accept the node of a registration.
  case nodeRefused(String)
  /// The service of a check is not in the catalog.
  case unknownService(String)
  /// A CSR names another trust domain than that of the CA.
  case foreignTrustDomain(String)
  /// The change would remove the last management token.
  case lockout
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
    case .noServers: MatchedPhrase.noServers
    case .noPathToDatacenter: MatchedPhrase.noPathToDatacenter
    case .datacenterUnreachable: "Remote DC has no server currently reachable"
    case .permissionDenied(let what):
      what.isEmpty ? MatchedPhrase.permissionDenied : "\(MatchedPhrase.permissionDenied): \(what)"
    case .denied(let refusal): refusal.description
    case .tokenNotFound: MatchedPhrase.aclNotFound
    case .notBootstrapped: AccessControlError.notBootstrappedText
    case .accessObjectNotFound(let what): "\(MatchedPhrase.aclNotFound): \(what)"
    case .invalid(let text), .rejected(let text), .storage(let text), .peerRefused(let text),
      .peerUnreachable(let text), .interrupted(let text), .objectNotFound(let text), .featureUnavailable(let text),
      .unknownMethod(let text), .unknownEntryKind(let text), .unwritableNamespace(let text),
      .overBudget(let text), .overWriteRate(let text), .nodeRefused(let text), .unknownService(let text),
      .foreignTrustDomain(let text):
      text
    case .lockout: MatchedPhrase.lockout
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

  package var isNamespaceRefusal: Bool {
    switch self {
    case .unwritableNamespace, .overBudget, .overWriteRate: true
    default: false
    }
  }

  package init(any error: any Error) {
    self = error as? ServerError ?? (error as? any ServerFailure)?.serverError ?? .rejected("\(error)")
  }

  package init(_ error: RaftError) {
    switch error {
    // A request rejected before it was logged may be retried; after `leadershipLost` it may be in the log.
    case .notLeader, .leadershipTransferInProgress: self = .noLeader
    case .leadershipLost: self = .interrupted(error.description)
    case .shutDown: self = .shuttingDown
    case .storage(let problem): self = .storage(problem.description)
    default: self = .rejected(error.description)
    }
  }
}

/// An error that knows its case of `ServerError`.
package protocol ServerFailure: Error {
  var serverError: ServerError { get }
}
