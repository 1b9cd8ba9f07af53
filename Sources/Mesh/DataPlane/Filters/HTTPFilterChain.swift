import Model
import ProconsulProxySpec

/// The filters that every request of a listener's chain passes, in order.
final class HTTPFilterChain {
  let router: Router
  private let filters: [any HTTPFilter]

  /// Nil for a TCP chain.
  init?(_ chain: ListenerChain, isTLS: Bool, worker: Worker) {
    guard let http = chain.http else { return nil }
    let table = http.routes ?? worker.configuration.routeTables[http.routeTable] ?? RouteTable()
    router = Router(table, worker: worker)

    // A filter that has nothing to do in this chain is nil.
    let filters: [(any HTTPFilter)?] = [
      // First, so that intentions, routes and the service all see the same path.
      NormalizationFilter(chain, worker: worker),
      // Before RBAC, so that a permission cannot match a forged x-forwarded-client-cert.
      ForwardedHeadersFilter(http, isTLS: isTLS),
      // Before RBAC, so that denied requests can be found in logs and traces.
      RequestIDFilter(worker: worker),
      TracingFilter(worker: worker),
      JWTFilter(chain, worker: worker),
      RBACFilter(worker: worker),
      // After RBAC, so that denied clients cannot use up the limit.
      RateLimitFilter(chain, worker: worker),
      // Before the router, so that the copy does not have the route's changes.
      MirrorFilter(http.builtIn, worker: worker),
      RouterFilter(router, options: http.builtIn),
    ]
    self.filters = filters.compactMap { $0 }
  }

  /// Decides what happens to a request, and turns its head into the one that the upstream gets.
  func run(_ request: Head, info: StreamInfo, policy: RBACPolicy?) -> RequestDecision {
    var context = FilterContext(info: info, policy: policy)
    for filter in filters {
      if case .stop(let decision) = filter.apply(to: request, context: &context) { return decision }
    }
    return .reject(.noRoute)
  }
}
