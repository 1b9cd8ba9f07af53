import NIOCore
import ProconsulProxySpec

/// The last filter: selects a route and a cluster.
struct RouterFilter: HTTPFilter {
  private let router: Router
  private let perTryTimeout: TimeAmount

  init(_ router: Router, options: BuiltInRequestOptions) {
    let milliseconds = Int64(Int32(clamping: options.perTryTimeoutMs))
    self.router = router
    perTryTimeout = milliseconds > 0 ? .milliseconds(milliseconds) : .unlimited
  }

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    let decision = router.route(request, info: context.info)
    if case .forward(let plan) = decision {
      plan.perTryTimeout = perTryTimeout
      plan.mirror = context.mirror
    }
    return .stop(decision)
  }
}
