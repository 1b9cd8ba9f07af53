import Model
package import ProconsulOutbound

/// # Authentication
///
/// Logins with external identities: verification of signed tokens (JWT, RFC 7519), the types of auth methods with their
/// settings, and binding rules. Pure: a request to an identity provider is returned as a value (`LoginFlow.ask`), and the
/// response is passed in; so are time and randomness. This module does not know sockets, the state of the cluster, or how ACL
/// tokens are created.

package typealias LoginFlow<Value: Sendable> = RequestFlow<Value, AuthenticationError>

/// Why an auth method, a binding rule or a login was rejected.
package enum AuthenticationError: ProviderFailure, Equatable, CustomStringConvertible {
  /// An unknown type of auth method.
  case unknownType
  /// Unknown settings, or values of the wrong type; one message each.
  case undecodable([String])
  /// An invalid setting.
  case setting(String)
  /// The input exceeds a size limit.
  case tooLarge(what: String, limit: Int)
  /// The login has no bearer token.
  case missingToken
  /// The bearer token is not a valid signed token, with the failed step and the reason.
  case malformedToken(doing: String, reason: String)
  /// No trusted key matches the signature.
  case signature(doing: String)
  /// An invalid claim.
  case claim(String)
  /// A request to the identity provider failed, or its response was invalid.
  case provider(String)
  /// An invalid selector, name or variable of a binding rule.
  case rule(String)
  /// An unknown or expired browser login, or one of another client.
  case unknownLogin(String)

  package var description: String {
    switch self {
    case .unknownType: "Type should be one of: [\(AuthMethod.typeNames.joined(separator: " "))]"
    case .undecodable(let problems):
      "error decoding config: \(problems.count) error(s) decoding:\n\n"
        + problems.map { "* \($0)" }.joined(separator: "\n")
    case .setting(let text), .claim(let text), .provider(let text), .rule(let text), .unknownLogin(let text): text
    case .missingToken: "missing jwt"
    case .tooLarge(let what, let limit): "\(what) exceeds the limit of \(limit) bytes"
    case .malformedToken(let doing, let reason): "\(doing): \(reason)"
    case .signature(let doing): doing
    }
  }
}
