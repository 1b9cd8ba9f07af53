import Model
package import NIOCore
package import ProconsulAuthorization
package import ProconsulKernel

/// Resolves tokens in a secondary datacenter: from the local state if it has the token, otherwise by asking the primary.
///
///     request ── in local state? ──yes──▶ TokenResolver
///                  └─no──▶ RemoteTokenResolver ──ACL.TokenRead──▶ primary, at most once per `acl.token_ttl`
///
/// Without token replication the local state has no tokens. With it, the primary bridges the time until a new token is
/// replicated.
package final class FederatedTokenResolver: AuthorizerResolver {
  private let own: TokenResolver
  private let secondary: SecondaryDatacenter
  private let remote: RemoteTokenResolver

  package init(_ own: TokenResolver, _ secondary: SecondaryDatacenter, datacenter: String, on loop: any EventLoop) {
    self.own = own
    self.secondary = secondary
    var settings = RemoteTokenResolver.Settings(nodeName: own.settings.nodeName)
    settings.fallback = own.settings.fallback
    settings.usage = own.settings.usage
    settings.downPolicy = secondary.primary.downPolicy
    settings.tokenTTL = secondary.primary.tokenTTL
    settings.policyTTL = secondary.primary.tokenTTL
    settings.roleTTL = secondary.primary.tokenTTL
    remote = RemoteTokenResolver(settings, datacenter: datacenter, servers: secondary, on: loop)
  }

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    if own.contains(token) { return try own.authorizer(for: token) }
    // With replicated tokens, a token that is neither stored nor cached does not exist, even if the primary is unreachable. The
    // down policy does not apply.
    if hasReplicated, !remote.isCached(token) { throw .notFound }
    return try remote.authorizer(for: token)
  }

  /// Whether the primary's tokens are replicated: they always include the anonymous token.
  private var hasReplicated: Bool { secondary.allowsLocalTokens && own.contains("") }

  package func knows(_ token: String) -> Bool { own.contains(token) || remote.knows(token) }
  package func find(_ token: String, _ done: @escaping @Sendable () -> Void) { remote.find(token, done) }

  package func lifetime(of token: String) -> Int64? {
    own.contains(token) ? own.lifetime(of: token) : remote.lifetime(of: token)
  }
}
