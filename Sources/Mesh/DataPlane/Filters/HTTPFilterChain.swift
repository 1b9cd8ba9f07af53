import Model
import ProconsulProxySpec

/// The filters that every request of a listener's chain passes, in order.
final class HTTPFilterChain {
  let router: Router
  private let filters: [any HTTPFilter]

  /// Nil for a TCP chain.
  init?(_ chain: ListenerChain, isTLS: Bool, authorizers: [ExternalAuthorizer], worker: Worker) {
    guard let http = chain.http else { return nil }
    router = worker.router(for: http)
    func authorization(_ position: ExternalAuthorization.Position) -> [(any HTTPFilter)?] {
      authorizers.filter { $0.settings.position == position }.map(AuthorizationFilter.init)
    }

    // A filter that has nothing to do in this chain is nil.
    var filters: [(any HTTPFilter)?] = [
      // First, so that intentions, routes and the service all see the same path.
      NormalizationFilter(chain, worker: worker),
      // Before RBAC, so that a permission cannot match a forged x-forwarded-client-cert.
      ForwardedHeadersFilter(http, isTLS: isTLS),
      // Before RBAC, so that denied requests can be found in logs and traces.
      RequestIDFilter(worker: worker),
      TracingFilter(worker: worker),
    ]
    filters += authorization(.first)
    filters.append(JWTFilter(chain, worker: worker))
    filters += authorization(.beforeIntentions)
    filters += [
      RBACFilter(worker: worker),
      // After RBAC, so that denied clients cannot use up the limit.
      RateLimitFilter(chain, worker: worker),
    ]
    filters += authorization(.last)
    filters += FaultFilter.all(chain, worker: worker).map { $0 }
    filters += [
      // Before the router, so that the copy does not have the route's changes.
      MirrorFilter(http.builtIn, worker: worker),
      RouterFilter(router, http: http),
    ]
    self.filters = filters.compactMap { $0 }
  }

  /// Decides what happens to a request, and turns its head into the one that the upstream gets.
  func run(_ request: Head, info: StreamInfo, policy: RBACPolicy?) -> RequestDecision {
    var context = FilterContext(info: info, policy: policy)
    return run(request, from: 0, context: &context)
  }

  private func run(_ request: Head, from start: Int, context: inout FilterContext) -> RequestDecision {
    for index in start..<filters.count {
      switch filters[index].apply(to: request, context: &context) {
      case .next: continue
      case .stop(let decision): return decision
      case .pause(let pause): return wait(for: pause, at: index, request, context)
      }
    }
    return .reject(.noRoute)
  }

  private func wait(for pause: FilterPause, at index: Int, _ request: Head, _ saved: FilterContext) -> RequestDecision {
    .wait(pause) { [self] continuation, policy in
      var context = saved
      context.policy = policy
      return switch continuation(&context) {
      case .next: run(request, from: index + 1, context: &context)
      case .stop(let decision): decision
      case .pause(let pause): wait(for: pause, at: index, request, context)
      }
    }
  }
}
