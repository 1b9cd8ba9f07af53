import Model
import NIOCore
import ProconsulAuthorization

/// Who made a request, and what they need for it. A request may wait, and its answer go on, for longer than its token lives:
/// so this is asked again before anything leaves that was not answered at once, and every now and then in between.
struct Standing {
  let resolver: any AuthorizerResolver
  let token: String
  /// What a token that does not exist is told, where that is not the usual refusal.
  var unknownToken: HTTPError?
  /// Whether a token that does not exist is told so like a failed read.
  var failsLikeRead = false
  /// The right that the request needs until its end; nil where its endpoint asks for each thing that it shows.
  var permission: Permission?

  /// - Throws: what a token that does not exist is told.
  func rights() throws(HTTPError) -> Rights {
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
  func refusal() -> HTTPError? {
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
