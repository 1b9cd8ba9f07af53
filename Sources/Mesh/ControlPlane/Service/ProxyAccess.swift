import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC

/// Authorizes a proxy by its token.
struct ProxyAccess: Sendable {
  let resolver: any AuthorizerResolver
  let token: String
  /// The scope in which permissions are checked.
  var scope = Scope.default

  /// A copy for the namespace that the client specifies, or else for the namespace of its token, which `check` has
  /// fetched.
  ///
  /// - Parameter agent: the default namespace of the agent's partition; nil without tenancy.
  func `in`(_ namespace: String, _ partition: String, agent: Scope?) -> ProxyAccess {
    guard let agent else { return self }
    var access = self
    access.scope = Scope(
      namespace: namespace.isEmpty ? nil : namespace, partition: partition.isEmpty ? nil : partition,
      token: (try? resolver.authorizer(for: token))?.ownScope ?? .default, agent: agent)
    return access
  }

  /// Reports why the proxy is denied, or nil if it is authorized. Completes on `loop`, immediately if the token is
  /// cached.
  ///
  /// - Parameter permission: nil checks only that the token exists.
  func check(
    _ permission: Permission?, on loop: any EventLoop, _ completion: @escaping @Sendable (GRPCStatus?) -> Void
  ) {
    if resolver.knows(token) { return completion(refusal(of: permission)) }
    resolver.find(token) { loop.execute { completion(refusal(of: permission)) } }
  }

  /// See `Authorizer.willNeed`.
  func willNeed(_ permissions: () -> [Permission]) {
    (try? resolver.authorizer(for: token))?.in(scope).willNeed(permissions)
  }

  /// The same from memory, for a token that `check` has fetched.
  func refusal(of permission: Permission?) -> GRPCStatus? {
    do throws(AccessControlError) {
      var authorizer = try resolver.authorizer(for: token)
      if !scope.isDefault { authorizer = authorizer.in(scope) }
      if !scope.isDefault, authorizer.isOutsider(in: scope) {
        return GRPCStatus(
          .permissionDenied, "\(MatchedPhrase.permissionDenied): the token has no permission in namespace \"\(scope)\"")
      }
      guard let permission, !authorizer.isUnlimited, !authorizer.allows(permission) else { return nil }
      let refusal = AccessRefusal(
        permission, in: scope, accessor: authorizer.accessorID,
        isAnonymous: ACLToken.isAnonymous(secret: token))
      return GRPCStatus(.permissionDenied, refusal.description)
    } catch {
      if error == .unavailable { return GRPCStatus(.unavailable, MatchedPhrase.noLeader) }
      return GRPCStatus(
        .unauthenticated,
        "unauthenticated: \(error == .notBootstrapped ? AccessControlError.notBootstrappedText : "ACL not found")")
    }
  }
}
