import Model
import ProconsulAuthorization
import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulXDS

/// The complete configuration of one Envoy, except for endpoints.
struct ProxyPlan: Sendable {
  /// By type and name; no endpoints.
  var resources: [EnvoyResourceType: [String: EnvoyResource]] = [:]
  /// The source of endpoints for each EDS cluster.
  var endpoints: [String: EndpointSource] = [:]
  var kind = ""
  var service = ""
  /// The parts that could not be built, with reasons.
  var problems: [String] = []
  /// The parts that accept no traffic because they cannot be enforced, with reasons.
  var closed: [String] = []
  /// Whether the proxy must keep its resources that are not in `resources`.
  var isIncomplete = false
  /// The intentions of each service that has a denial in audit mode.
  var audits: [ServiceName: CallerPolicy] = [:]

  init(
    _ snapshot: ProxySnapshot, without refusals: Refusals, abilities: EnvoyAbilities, encoder: inout IncrementalEncoder
  ) {
    kind = snapshot.kind
    service = snapshot.service
    snapshot.forEachChain { if let service = $0.callers?.auditedService { audits[service] = $0.callers } }
    let configuration = EnvoyConfiguration(snapshot, without: refusals, abilities: abilities, encoder: &encoder)
    problems = configuration.problems
    closed = configuration.closed
    isIncomplete = configuration.isIncomplete
    resources[.cluster] = Dictionary(minimumCapacity: snapshot.clusters.count)
    endpoints.reserveCapacity(configuration.followedClusters.count)
    for resource in configuration.resources { resources[resource.type, default: [:]][resource.name] = resource }
    for cluster in snapshot.clusters where configuration.followedClusters.contains(cluster.name) {
      endpoints[cluster.name] = cluster.source
    }
  }
}

/// The outcome of building a proxy's configuration.
enum PlanResult: Sendable {
  /// There is no such proxy.
  case unknown
  /// Nothing is built until the caller is known to have this permission.
  case needs(Permission)
  /// Some queries are still pending.
  case waiting(for: Set<String>)
  case made(ProxyPlan)
}

extension ProxyRegistration {
  /// The permission that a proxy needs to get its configuration; nil if the service is not a proxy.
  var permission: Permission? { service.representedService.map { .serviceWrite($0) } }
}

extension PlanResult {
  /// - Parameter allowed: the permission that the caller is known to have.
  static func make(
    _ registration: ProxyRegistration?, allowed: Permission?, without refusals: Refusals, abilities: EnvoyAbilities,
    encoder: inout IncrementalEncoder, from inputs: inout WatchedInputs
  ) -> PlanResult {
    guard let registration, let permission = registration.permission else {
      return inputs.missing.isEmpty ? .unknown : .waiting(for: inputs.missing)
    }
    guard permission == allowed else { return .needs(permission) }
    let snapshot = ProxySnapshot.make(for: registration, from: &inputs)
    guard inputs.missing.isEmpty else { return .waiting(for: inputs.missing) }
    // The token has just lost its permission, and the stream is about to close.
    if snapshot.identity.certificate.isEmpty { return .waiting(for: ["the certificate of \(snapshot.service)"]) }
    return .made(ProxyPlan(snapshot, without: refusals, abilities: abilities, encoder: &encoder))
  }
}
