// Typed views of string fields. Records keep the strings, so that a value from a newer release survives a round trip. Each
// accessor returns nil for a value that this release does not know.

/// The kinds of service instances that are proxies. The raw values are those of `ServiceKind`.
package enum ProxyKind: String, Sendable, CaseIterable {
  case sidecar = "connect-proxy"
  case meshGateway = "mesh-gateway"
  case terminatingGateway = "terminating-gateway"
  case ingressGateway = "ingress-gateway"
  case apiGateway = "api-gateway"
}

extension NodeService {
  /// Also nil for an ordinary service.
  package var proxyKind: ProxyKind? { ProxyKind(rawValue: kind) }
}

/// How an application's traffic reaches its sidecar.
package enum ProxyMode: String, Sendable {
  case unset = ""
  case direct, transparent
}

/// Whether a sidecar also accepts connections without mutual TLS.
package enum MutualTLSMode: String, Sendable {
  case unset = ""
  case strict, permissive
}

extension ConnectProxyConfig {
  package var knownMode: ProxyMode? { ProxyMode(rawValue: mode) }
  package var knownMutualTLSMode: MutualTLSMode? { MutualTLSMode(rawValue: mutualTLSMode) }
}

/// What an upstream's `destinationName` refers to.
package enum UpstreamType: String, Sendable {
  case service
  case preparedQuery = "prepared_query"
}

extension Upstream {
  package var knownType: UpstreamType? { destinationType.isEmpty ? .service : UpstreamType(rawValue: destinationType) }

  /// - Parameters:
  ///   - own: the namespace of the proxy.
  ///   - hasTenancy: if false, `destinationNamespace` and `destinationPartition` are ignored.
  package func destination(from own: Scope, hasTenancy: Bool = true) -> ServiceName {
    // The wildcard upstream applies to the upstreams of all namespaces.
    if destinationName == "*" { return ServiceName(destinationName) }
    guard hasTenancy else { return ServiceName(destinationName, in: own) }
    // Services imported from a peer are in the partition of the peering.
    let partition = destinationPeer.isEmpty ? destinationPartition : ""
    return ServiceName(destinationName, in: own.changed(namespace: destinationNamespace, partition: partition))
  }
}

/// Which mesh gateways carry traffic to another datacenter or peer.
package enum MeshGatewayMode: String, Sendable {
  case unset = ""
  case direct = "none"
  case local, remote
}

extension MeshGatewayConfig {
  package var knownMode: MeshGatewayMode? { MeshGatewayMode(rawValue: mode) }
}

package enum IntentionAction: String, Sendable {
  case allow, deny
}

extension Intention {
  /// Also nil for an intention with permissions.
  package var knownAction: IntentionAction? { IntentionAction(rawValue: action) }
}

extension SourceIntention {
  /// Also nil for a source with permissions.
  package var knownAction: IntentionAction? { IntentionAction(rawValue: action) }
}

extension IntentionPermission {
  package var knownAction: IntentionAction? { IntentionAction(rawValue: action) }
}

package enum LoadBalancerPolicy: String, Sendable {
  case random, maglev
  case roundRobin = "round_robin"
  case leastRequest = "least_request"
  case ringHash = "ring_hash"

  /// Whether the policy selects an instance by a hash of the request.
  package var isHashBased: Bool {
    switch self {
    case .ringHash, .maglev: true
    case .random, .roundRobin, .leastRequest: false
    }
  }
}

extension LoadBalancer {
  package var knownPolicy: LoadBalancerPolicy? { policy.isEmpty ? .roundRobin : LoadBalancerPolicy(rawValue: policy) }
}

/// The part of a request that a hash policy hashes.
package enum HashPolicyField: String, Sendable {
  case unset = ""
  case header, cookie
  case queryParameter = "query_parameter"
}

extension HashPolicy {
  package var knownField: HashPolicyField? { HashPolicyField(rawValue: field) }
}

/// Where a proxy writes its access logs.
package enum AccessLogType: String, Sendable {
  case stdout, stderr, file
}

extension AccessLogsConfig {
  package var knownType: AccessLogType? { type.isEmpty ? .stdout : AccessLogType(rawValue: type) }
}

package enum DiscoveryNodeType: String, Sendable {
  case router, splitter, resolver
}

extension DiscoveryGraphNode {
  package var knownType: DiscoveryNodeType? { DiscoveryNodeType(rawValue: type) }
}
