/// What differs between the Envoys that connect, above all the extensions that only some of the supported versions have.
package struct EnvoyAbilities: Sendable, Equatable {
  /// Whether RBAC can run as an upstream filter of the router.
  package var hasUpstreamRBAC = true
  /// Whether the OpenTelemetry tracer can follow the sampling decision of a caller.
  package var hasParentBasedSampler = true
  /// Whether it gets its certificates and roots by SDS. Otherwise they are inside its listeners and clusters, as with Consul.
  package var hasSecretDiscovery = false
  /// The token of its stream, with which it also reports audited calls.
  package var token = ""

  /// The cluster of the agent, in the bootstrap configuration that `consul connect envoy` writes.
  package static let agentCluster = "local_agent"

  /// Those of a client that lists no extensions: it is taken for the newest Envoy, but gets the resources that Consul sends.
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
