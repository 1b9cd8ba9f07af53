import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC

/// The token of a proxy, and what it may do.
struct ProxyAccess: Sendable {
  let resolver: any AuthorizerResolver
  let token: String

  /// Tells why the proxy is not served; nil if it is. Runs on `loop`, at once if the token is in memory.
  ///
  /// - Parameter permission: nil asks only whether there is such a token.
  func check(
    _ permission: Permission?, on loop: any EventLoop, _ completion: @escaping @Sendable (GRPCStatus?) -> Void
  ) {
    if resolver.knows(token) { return completion(refusal(of: permission)) }
    resolver.find(token) { loop.execute { completion(refusal(of: permission)) } }
  }

  private func refusal(of permission: Permission?) -> GRPCStatus? {
    do throws(AccessControlError) {
      let authorizer = try resolver.authorizer(for: token)
      guard let permission, !authorizer.isUnlimited, !authorizer.allows(permission) else { return nil }
      let refusal = AccessRefusal(
        permission, accessor: authorizer.accessorID,
        isAnonymous: ACLToken.isAnonymous(secret: token))
      return GRPCStatus(.permissionDenied, refusal.description)
    } catch {
      return GRPCStatus(
        .unauthenticated,
        "unauthenticated: \(error == .notBootstrapped ? AccessControlError.notBootstrappedText : "ACL not found")")
    }
  }
}
