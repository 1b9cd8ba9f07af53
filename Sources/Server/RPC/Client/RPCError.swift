import Model
import ProconsulAuthorization
import ProconsulKernel

/// Why an RPC failed.
package enum RPCError: Error, Sendable, Equatable, CustomStringConvertible {
  /// Connecting failed; the request was never sent.
  case connecting(String)
  /// The connection broke during the call: the request may or may not have been executed.
  case broken(String)
  /// No response in time. The request may or may not have been executed.
  case timeout
  /// The error returned by the other server.
  case remote(String)
  /// The response could not be decoded.
  case malformed(String)
  /// `limits.rpc_rate` is exceeded; nothing was sent.
  case rateLimited
  case shutDown

  /// Ends the reason of a call that was given up after its request had left.
  static let uncertainWrite = "the write may or may not have been applied"

  package var description: String {
    switch self {
    case .connecting(let reason): "rpc error getting client: failed to get conn: \(reason)"
    case .broken(let reason), .remote(let reason), .malformed(let reason): "rpc error making call: \(reason)"
    case .timeout: "rpc error making call: i/o deadline reached"
    case .rateLimited: MatchedPhrase.agentRateLimit
    case .shutDown: "rpc error getting client: failed to get conn: rpc: is shut down"
    }
  }
}

extension ServerError {
  /// Converts an RPC error to a server error. Errors are sent as strings, and every hop adds a prefix.
  init(_ error: RPCError) {
    if error == .rateLimited {
      self = .tooManyCalls
      return
    }
    guard case .remote(let text) = error else {
      self = .rejected(error.description)
      return
    }
    if text.contains(MatchedPhrase.agentRateLimit) {
      self = .tooManyCalls
    } else if text.contains(MatchedPhrase.noLeader) {
      self = .noLeader
    } else if text.contains(AccessControlError.notBootstrappedText) {
      self = .notBootstrapped
    } else if let place = text.firstRange(of: "\(MatchedPhrase.aclNotFound): ") {
      self = .accessObjectNotFound(String(text[place.upperBound...]))
    } else if text.contains(MatchedPhrase.aclNotFound) {
      self = .tokenNotFound
    } else if let refusal = AccessRefusal(described: text) {
      self = .denied(refusal)
    } else if let place = text.firstRange(of: MatchedPhrase.permissionDenied) {
      self = .permissionDenied(String(text[place.upperBound...].drop { $0 == ":" || $0 == " " }))
    } else if text.contains(MatchedPhrase.overloaded) {
      self = .overloaded(elsewhere: text.contains(MatchedPhrase.tryAnotherServer))
    } else if text.contains(ServerError.throttled.description) {
      self = .throttled
    } else if text.contains(MatchedPhrase.serverRateLimit) {
      self = .rateLimited(elsewhere: true)
    } else if text.contains(MatchedPhrase.signingRateLimit) {
      self = .signingLimit
    } else if text.contains(ServerError.meshDisabled.description) {
      self = .meshDisabled
    } else if let refusal = NamespaceRefusal.description(in: text) {
      self = .rejected(refusal)
    } else if text.contains(MatchedPhrase.rateLimitExceeded) {
      self = .rateLimited(elsewhere: false)
    } else {
      self = .rejected(error.description)
    }
  }
}
