/// The differences between connected Envoys, mainly the extensions that only some of the supported versions have.
package struct EnvoyAbilities: Sendable, Equatable {
  /// Whether RBAC can run as an upstream filter of the router.
  package var hasUpstreamRBAC = true
  /// Whether the OpenTelemetry tracer can follow the sampling decision of a caller.
  package var hasParentBasedSampler = true
  /// Whether the Envoy gets its certificates and roots by SDS. Otherwise they are inlined in its listeners and
  /// clusters, as with Consul.
  package var hasSecretDiscovery = false
  /// The token of the Envoy's xDS stream, which it also uses to report audited calls.
  package var token = ""

  /// The cluster of the agent, in the bootstrap configuration that `consul connect envoy` writes.
  package static let agentCluster = "local_agent"

  /// The abilities of a client that lists no extensions. It is treated as the newest Envoy, but gets the same resources
  /// that Consul sends.
  package init() {}

  /// - Parameter extensions: the names that the Envoy lists.
  package init(extensions: [String]) {
    if extensions.isEmpty { return }
    func has(_ name: String) -> Bool { extensions.contains(name) }
    hasSecretDiscovery = has("envoy.transport_sockets.tls")
    hasUpstreamRBAC = has("envoy.filters.http.upstream_rbac")
    hasParentBasedSampler = ["parent_based", "trace_id_ratio_based"].allSatisfy { has(Self.samplerPrefix + $0) }
  }

  static let samplerPrefix = "envoy.tracers.opentelemetry.samplers."
}
