package import Model
import ProconsulBaseSubjects
import ProconsulMeshRules
package import ProconsulProxySpec

/// The registration, options and mesh-wide settings of a sidecar.
struct Sidecar: Equatable {
  let registration: ProxyRegistration
  let options: ProxyOptions
  let scope: MeshScope
  let rateLimits: RateLimits?

  var proxy: ConnectProxyConfig { registration.service.proxy.value }
  var isTransparent: Bool { proxy.knownMode == .transparent }

  func destination(of upstream: Upstream) -> ServiceName {
    upstream.destination(from: scope.namespace, hasTenancy: registration.hasTenancy)
  }

  func plan(of upstream: Upstream) -> UpstreamPlan {
    UpstreamPlan(upstream, to: destination(of: upstream), gateways: proxy.meshGateway)
  }
}

extension Sidecar {
  /// The listeners whose restricting options cannot be parsed or enforced.
  fileprivate func unreadableParts(of snapshot: ProxySnapshot) -> ClosedParts {
    var closedParts = ClosedParts()
    let inbound = [
      "bind_address", "bind_port", "max_inbound_connections", "envoy_public_listener_json", "envoy_local_cluster_json",
    ]
    if let problem = ProxyOptions.problem(about: inbound, in: proxy.config) {
      for listener in snapshot.listeners where listener.direction == .inbound {
        closedParts.listeners[listener.id] = problem
      }
    }
    if !furtherPorts.isEmpty, !options.envoyPublicListenerJSON.isEmpty, let listener = snapshot.listeners.first {
      closedParts.listeners[listener.id] =
        "envoy_public_listener_json cannot tell named ports apart; remove it, or list only the default port in "
        + "local_service_ports"
    }
    let isLimited = rateLimits?.instanceLevel.limitsAnything == true
    if isLimited, !options.envoyPublicListenerJSON.isEmpty, let listener = snapshot.listeners.first {
      closedParts.listeners[listener.id] =
        "RateLimits cannot be added to envoy_public_listener_json; remove one of them"
    }
    let outbound = ["envoy_listener_json", "envoy_cluster_json"]
    for upstream in proxy.upstreams {
      guard let problem = UpstreamConfig.problem(about: outbound, in: upstream.config) else { continue }
      let name = plan(of: upstream).id
      for listener in snapshot.listeners where listener.direction == .outbound && listener.name == name {
        closedParts.listeners[listener.id] = problem
      }
    }
    return closedParts
  }
}

extension ProxySnapshot {
  static func sidecar(_ registration: ProxyRegistration, from inputs: inout some ProxyInputs) -> ProxySnapshot {
    let proxy = registration.service.proxy.value
    var snapshot = ProxySnapshot(registration, for: proxy.destinationServiceName, from: &inputs)
    var options = ProxyOptions(opaque: proxy.config)
    options.protocol = options.protocol.lowercased()
    let defaults = inputs.entry(ServiceDefaults.self, registration.identity)
    snapshot.checkRateLimits(of: defaults, protocol: options.protocol)
    let sidecar = Sidecar(
      registration: registration, options: options, scope: snapshot.meshScope(from: &inputs),
      rateLimits: defaults?.rateLimits)
    let callers = CallerPolicy(of: registration.identity, registration, from: &inputs)
    snapshot.tokenProviders = callers.tokenProviders(in: snapshot.scope, from: &inputs)
    snapshot.clusters = [sidecar.localCluster] + sidecar.portClusters + sidecar.exposedClusters
    let peers = inputs.trustBundles(of: registration.identity)
    snapshot.listeners = [sidecar.publicListener(callers, peers: peers)] + sidecar.exposedListeners
    snapshot.spare(containerPortsOf: proxy)
    if proxy.knownMutualTLSMode == .permissive, !sidecar.isTransparent {
      snapshot.problems.append("permissive mutual TLS has no effect, because the proxy is not transparent")
    }
    snapshot.normalization = sidecar.scope.normalization
    snapshot.addUpstreams(of: sidecar, from: &inputs)
    snapshot.close(sidecar.unreadableParts(of: snapshot))
    return snapshot
  }
}

extension CallerPolicy {
  /// Who may call a service.
  init(of service: ServiceName, _ registration: ProxyRegistration, from inputs: inout some ProxyInputs) {
    self.init(
      of: service, allowsByDefault: registration.allowsByDefault, hasTenancy: registration.hasTenancy, from: &inputs)
    auditsDefaultDeny =
      allowsByDefault
      && inputs.entry(MeshDefaults.self, ServiceName("mesh", in: registration.service.scope))?.auditsDefaultDeny == true
    if auditsDefaultDeny || intentions.contains(where: \.isAudited) { auditedService = service }
  }

  package init(of service: ServiceName, allowsByDefault: Bool, hasTenancy: Bool, from inputs: inout some ProxyInputs) {
    self.init()
    let found = inputs.answer(IntentionMatch([service.name], as: .destination), of: service.scope)?.first
    // A proxy that may not read the intentions denies everything.
    self.allowsByDefault = allowsByDefault && found != nil
    intentions = found ?? []
    guard hasTenancy else { return }
    let partitions =
      [service.partition] + (inputs.answer(ImportingPartitions(service: service.name), of: service.scope) ?? [])
    intentions.removeAll { $0.sourcePeer.isEmpty && !partitions.contains($0.source.partition) }
    self.partitions = partitions
  }

  /// The distinct JWT providers that the intentions require.
  func tokenProviders(in scope: Scope, from inputs: inout some ProxyInputs) -> [JWTProvider] {
    tokenProviderNames.compactMap { inputs.entry(JWTProvider.self, ServiceName($0, in: scope)) }
  }
}
