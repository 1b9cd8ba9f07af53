/// One step in the handling of a request's head. A filter is created when the configuration changes, and serves all the
/// requests of its chain on one worker.
protocol HTTPFilter {
  /// May modify the request.
  func apply(to request: Head, context: inout FilterContext) -> FilterStatus
}

enum FilterStatus {
  /// Continues with the next filter.
  case next
  /// Skips the remaining filters.
  case stop(RequestDecision)
}

enum RequestDecision {
  case forward(ForwardingPlan)
  /// The proxy sends this response, which has no body.
  case respond(Head)
  case reject(Failure)
}

/// What filters know about one request, and pass on to later filters. It lives on the stack.
struct FilterContext {
  let info: StreamInfo
  /// Nil if the listener does not enforce intentions.
  var policy: RBACPolicy?
  /// Set by `JWTFilter`.
  var claims: VerifiedClaims = [:]
  /// Set by `MirrorFilter`.
  var mirror: (([Part]) -> Void)?
}
