import Model
import ProconsulMeshRules

/// The limits of the services behind an API gateway. All routes to a service share its cluster, and so its limits.
struct RouteLimits: Equatable {
  /// By folded service name, in the order of listeners and routes.
  private var byService: [ServiceName: [UpstreamLimits]] = [:]
  private let defaults: UpstreamLimits

  init(_ listeners: [AttachedListener], defaults: UpstreamLimits?) {
    self.defaults = defaults ?? UpstreamLimits()
    for case (let name, let limits?) in listeners.flatMap(\.services) {
      byService[name.folded, default: []].append(limits)
    }
  }

  /// Each limit is the lowest above 0 among the routes, or else the gateway's. The first `PassiveHealthCheck` applies.
  func config(of service: ServiceName) -> UpstreamConfig {
    let own = byService[service.folded] ?? []
    func limit(_ field: (UpstreamLimits) -> Int?) -> Int? {
      func lowest(_ all: [UpstreamLimits]) -> Int? { all.compactMap(field).filter { $0 > 0 }.min() }
      return lowest(own) ?? lowest([defaults])
    }
    var limits = UpstreamLimits()
    limits.maxConnections = limit { $0.maxConnections }
    limits.maxPendingRequests = limit { $0.maxPendingRequests }
    limits.maxConcurrentRequests = limit { $0.maxConcurrentRequests }
    var config = UpstreamConfig()
    config.limits = limits.isEmptyValue ? nil : limits
    config.passiveHealthCheck = (own + [defaults]).compactMap(\.passiveHealthCheck).first
    return config
  }
}
