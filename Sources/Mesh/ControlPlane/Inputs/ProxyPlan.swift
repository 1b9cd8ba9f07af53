import Model
import ProconsulAuthorization
import ProconsulProxyConfiguration
import ProconsulProxySpec
import ProconsulXDS

/// Everything that one Envoy is to get, but for the instances of its clusters.
struct ProxyPlan: Sendable {
  /// By type and name; no endpoints.
  var resources: [EnvoyResourceType: [String: EncodedResource]] = [:]
  /// Whose instances each cluster consists of, for clusters that follow them.
  var endpoints: [String: EndpointSource] = [:]
  var kind = ""
  var service = ""
  /// Parts that could not be made, with the reason.
  var problems: [String] = []
  /// Parts that take no traffic because they cannot be enforced, with the reason.
  var closed: [String] = []
  /// Whether the proxy has to keep what it has beside `resources`.
  var isIncomplete = false

  init(_ snapshot: ProxySnapshot, without refusals: Refusals, hasUpstreamRBAC: Bool = true) {
    kind = snapshot.kind
    service = snapshot.service
    let configuration = EnvoyConfiguration(snapshot, without: refusals, hasUpstreamRBAC: hasUpstreamRBAC)
    problems = configuration.problems
    closed = configuration.closed
    isIncomplete = configuration.isIncomplete
    for resource in configuration.resources {
      resources[resource.type, default: [:]][resource.name] = EncodedResource(resource)
    }
    for cluster in snapshot.clusters where configuration.followedClusters.contains(cluster.name) {
      endpoints[cluster.name] = cluster.source
    }
  }
}

/// What came of making the configuration of a proxy.
enum PlanResult: Sendable {
  /// There is no such proxy.
  case unknown
  /// Nothing is made before it is certain that the caller has this right.
  case needs(Permission)
  /// Some answers have not come yet.
  case waiting(for: Set<String>)
  case made(ProxyPlan)
}

extension ProxyRegistration {
  /// The right that a proxy needs to get its configuration; nil for services that are no proxies.
  var permission: Permission? { service.representedService.map { .serviceWrite($0) } }
}

extension PlanResult {
  /// - Parameter allowed: the right that the caller is known to have.
  static func make(
    _ registration: ProxyRegistration?, allowed: Permission?, without refusals: Refusals, hasUpstreamRBAC: Bool,
    from inputs: inout FollowedInputs
  ) -> PlanResult {
    guard let registration, let permission = registration.permission else {
      return inputs.missing.isEmpty ? .unknown : .waiting(for: inputs.missing)
    }
    guard permission == allowed else { return .needs(permission) }
    let snapshot = ProxySnapshot.make(for: registration, from: &inputs)
    guard inputs.missing.isEmpty else { return .waiting(for: inputs.missing) }
    // The token has just lost its right, and the stream is about to end.
    if snapshot.identity.certificate.isEmpty { return .waiting(for: ["the certificate of \(snapshot.service)"]) }
    return .made(ProxyPlan(snapshot, without: refusals, hasUpstreamRBAC: hasUpstreamRBAC))
  }
}
