import Model
import NIOCore
import ProconsulAuthorization

/// Who made a request, and what they need for it. A request may wait, and its answer go on, for longer than its token lives:
/// so this is asked again before anything leaves that was not answered at once, and every now and then in between.
package struct Standing {
  package let resolver: any AuthorizerResolver
  package let token: String
  /// What a token that does not exist is told, where that is not the usual refusal.
  package var unknownToken: HTTPError?
  /// Whether a token that does not exist is told so like a failed read.
  package var failsLikeRead = false
  /// The right that the request needs until its end; nil where its endpoint asks for each thing that it shows.
  package var permission: Permission?

  package init(
    resolver: any AuthorizerResolver, token: String, unknownToken: HTTPError? = nil, failsLikeRead: Bool = false,
    permission: Permission? = nil
  ) {
    self.resolver = resolver
    self.token = token
    self.unknownToken = unknownToken
    self.failsLikeRead = failsLikeRead
    self.permission = permission
  }

  /// - Throws: what a token that does not exist is told.
  package func rights() throws(HTTPError) -> Rights {
    do throws(AccessControlError) {
      return Rights(try resolver.authorizer(for: token), isAnonymous: ACLToken.isAnonymous(secret: token))
    } catch {
      if let unknownToken { throw unknownToken }
      var failure = HTTPError(error, accessor: "", isAnonymous: ACLToken.isAnonymous(secret: token))
      failure.isFromRead = failsLikeRead
      throw failure
    }
  }

  /// Why nothing more may be told, as far as memory knows; nil if something may.
  package func refusal() -> HTTPError? {
    do throws(HTTPError) {
      let rights = try rights()
      return permission.flatMap { rights.refusal(of: $0) }
    } catch {
      return error
    }
  }

  /// The same, after the servers were asked where memory is too old. `answer` runs on `loop`, and only for a refusal.
  func ifRefused(on loop: any EventLoop, _ answer: @escaping @Sendable (HTTPError) -> Void) {
    if resolver.knows(token) {
      if let refusal = refusal() { answer(refusal) }
      return
    }
    resolver.find(token) {
      loop.execute { if let refusal = refusal() { answer(refusal) } }
    }
  }
}
