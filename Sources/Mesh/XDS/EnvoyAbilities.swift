/// The extensions that only some of the supported Envoy versions have.
package struct EnvoyAbilities: Sendable, Equatable {
  /// Whether RBAC can run as an upstream filter of the router.
  package var hasUpstreamRBAC = true
  /// Whether the OpenTelemetry tracer can follow the sampling decision of a caller.
  package var hasParentBasedSampler = true
  /// Whether it gets its certificates and roots by SDS. Otherwise they are inside its listeners and clusters, as with Consul.
  package var hasSecretDiscovery = false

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
