import Model
import NIOCore
import ProconsulAuthorization
import ProconsulGRPC
import ProconsulKernel

/// Checks the tokens of calls that need no permission, but are not for everybody.
struct TokenCheck: Sendable {
  /// Nil admits every caller.
  let resolver: (any AuthorizerResolver)?

  /// Reports why the caller is refused, or nil if it has a valid token. Completes on the call's loop, immediately if the
  /// token is cached.
  func check(_ call: PublicCall, _ completion: @escaping @Sendable (GRPCStatus?) -> Void) {
    guard resolver != nil else { return completion(nil) }
    if ACLToken.isAnonymous(secret: call.token) {
      return completion(
        GRPCStatus(.unauthenticated, "this call needs a token; send one as the metadata x-consul-token"))
    }
    resolve(call) { result in
      switch result {
      case .failure(let error): completion(GRPCStatus(public: error))
      // The down policy stands in for a token that no server could be asked about.
      case .success(let authorizer) where authorizer.accessorID.isEmpty && !authorizer.allows(.operatorRead):
        completion(GRPCStatus(.unavailable, "the token cannot be verified, because no server answers; try again"))
      case .success: completion(nil)
      }
    }
  }

  /// Reports the caller's permissions on the call's loop.
  func resolve(_ call: PublicCall, _ completion: @escaping @Sendable (Result<any Authorizer, ServerError>) -> Void) {
    let access = RequestAuthorization(call.token, in: .default, resolver ?? OpenResolver())
    let report: @Sendable () -> Void = { completion(Result { () throws(ServerError) in try access.authorizer() }) }
    if access.resolver.knows(call.token) { return report() }
    access.resolver.find(call.token) { call.loop.execute(report) }
  }
}
