import Model
import NIOCore
import ProconsulAuthorization

/// A request's token and the permission it needs. A blocking query or stream can outlive its token, so this is checked
/// before every deferred response and periodically in between.
package struct ResolvedToken {
  package let resolver: any AuthorizerResolver
  package let token: String
  package let scope: Scope
  /// Replaces the usual error for an unknown token.
  package var unknownToken: HTTPError?
  /// Whether the error for an unknown token carries query metadata headers.
  package var failsLikeRead = false
  /// The permission needed for as long as the request lasts; nil if the handler checks each element.
  package var permission: Permission?

  package init(
    resolver: any AuthorizerResolver, token: String, in scope: Scope, unknownToken: HTTPError? = nil,
    failsLikeRead: Bool = false,
    permission: Permission? = nil
  ) {
    self.resolver = resolver
    self.token = token
    self.scope = scope
    self.unknownToken = unknownToken
    self.failsLikeRead = failsLikeRead
    self.permission = permission
  }

  /// - Throws: the error response for an unknown token.
  package func permissions() throws(HTTPError) -> TokenPermissions {
    do throws(AccessControlError) {
      return TokenPermissions(try resolver.authorizer(for: token), isAnonymous: ACLToken.isAnonymous(secret: token)).in(
        scope)
    } catch {
      if let unknownToken { throw unknownToken }
      var failure = HTTPError(error, accessor: "", isAnonymous: ACLToken.isAnonymous(secret: token))
      failure.isFromRead = failsLikeRead
      throw failure
    }
  }

  /// The denial, based on cached ACL data; nil if the request may continue.
  package func refusal() -> HTTPError? {
    do throws(HTTPError) {
      let permissions = try permissions()
      return permission.flatMap { permissions.refusal(of: $0) }
    } catch {
      return error
    }
  }

  /// Like `refusal`, but first refreshes expired ACL data. The closure runs on `loop`, and only on denial.
  func ifDenied(on loop: any EventLoop, _ answer: @escaping @Sendable (HTTPError) -> Void) {
    if resolver.knows(token) {
      if let refusal = refusal() { answer(refusal) }
      return
    }
    resolver.find(token) {
      loop.execute { if let refusal = refusal() { answer(refusal) } }
    }
  }
}
