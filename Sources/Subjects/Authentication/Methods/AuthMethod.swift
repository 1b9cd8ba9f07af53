package import Model
import ProconsulOutbound

/// An auth method with its parsed settings.
package enum AuthMethod: Sendable {
  case jwt(JWTMethod)
  case oidc(OIDCMethod)
  case kubernetes(KubernetesMethod)
  case aws(AWSMethod)

  static let typeNames = ["aws-iam", "jwt", "kubernetes", "oidc"]

  /// - Throws: `AuthenticationError` for an unknown type or invalid settings.
  package init(_ record: ACLAuthMethod) throws(AuthenticationError) {
    switch record.type {
    case "jwt": self = .jwt(try JWTMethod(record.config))
    case "oidc": self = .oidc(try OIDCMethod(record.config))
    case "kubernetes": self = .kubernetes(try KubernetesMethod(record.config))
    case "aws-iam": self = .aws(try AWSMethod(record.config))
    default: throw .unknownType
    }
  }

  /// Checks that the configured provider is reachable, before the auth method is stored.
  package func verifySettings() -> LoginFlow<Void> {
    switch self {
    case .jwt(let method): method.verifySettings()
    case .oidc(let method): method.verifySettings()
    case .kubernetes, .aws: .done(())
    }
  }

  /// Verifies a bearer token and returns its identity.
  ///
  /// - Parameters:
  ///   - memory: cached data of the provider.
  ///   - now: the wall clock.
  package func identify(_ bearerToken: String, _ memory: ProviderMemory, now: Timestamp) -> LoginFlow<Identity> {
    switch self {
    case .jwt(let method): method.identify(bearerToken, memory, now: now)
    case .kubernetes(let method): method.identify(bearerToken)
    case .aws(let method): method.identify(bearerToken)
    case .oidc:
      .failed(.setting("auth method type \"oidc\" requires a login in the browser, without a bearer token"))
    }
  }

  /// An example identity of this method, to validate binding rules.
  package var template: Identity {
    switch self {
    case .jwt(let method): .claims(method.template)
    case .oidc(let method): .claims(method.template)
    case .kubernetes: .serviceAccount(ServiceAccountAttributes())
    case .aws(let method): .aws(method.template)
    }
  }
}
