package import Model
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulProxySpec

/// The query results from which a snapshot is built.
///
/// The builder requests everything that it needs in one pass, even if results are still pending. Each requested query
/// is then watched, and the builder runs again when a result changes. It may request different queries each time.
package protocol ProxyInputs {
  /// The latest result; nil while the query is pending, or if the proxy's token may not read it.
  ///
  /// - Parameters:
  ///   - datacenter: "" for the local one.
  ///   - isRequired: whether the proxy must wait for the first result. Other datacenters may be unreachable.
  mutating func answer<Query: CacheableQuery>(
    _ query: Query, in datacenter: String, isRequired: Bool
  ) -> Query.Reply?

  /// Like `answer` in the local datacenter, but the builder runs again only when the outline of the result changes.
  mutating func outline(of query: HealthServiceNodes) -> InstanceOutline?

  /// The leaf certificate for a service or gateway name.
  ///
  /// - Parameter hosts: additional DNS names, which clients outside the mesh use.
  mutating func certificate(of service: String, hosts: [String]) -> IssuedCertificate?
}

extension ProxyInputs {
  package mutating func answer<Query: CacheableQuery>(_ query: Query) -> Query.Reply? {
    answer(query, in: "", isRequired: true)
  }

  package mutating func outline(of query: HealthServiceNodes) -> InstanceOutline? {
    answer(query).map(InstanceOutline.init)
  }

  package mutating func certificate(of service: String) -> IssuedCertificate? { certificate(of: service, hosts: []) }
}

/// A proxy's service instance, merged with config entries and the paths of exposed checks.
package struct ProxyRegistration: Sendable, Equatable {
  package var node: Node
  package var service: NodeService
  /// The agent's datacenter.
  package var datacenter: String
  /// Whether connections are allowed when no intention matches.
  package var allowsByDefault: Bool
  /// The cluster's DNS domain, without a trailing dot.
  package var domain: String
  /// From the agent's configuration.
  package var tracing: ProxyTracing?
  /// Whether the proxy's applications may use IPv6 as well as IPv4. By default, whether its node has an IPv6 address.
  package var isDualStack: Bool

  package init(
    node: Node, service: NodeService, datacenter: String, allowsByDefault: Bool, domain: String = "consul",
    tracing: ProxyTracing? = nil
  ) {
    self.node = node
    self.service = service
    self.datacenter = datacenter
    self.allowsByDefault = allowsByDefault
    self.domain = domain
    self.tracing = tracing
    isDualStack = IPAddress(node.address)?.isIPv4 == false
  }

  /// The default bind address: the registration's IP address, or else all interfaces.
  var listeningAddress: String {
    if IPAddress(service.address) != nil { return service.address }
    return IPAddress(node.address)?.isIPv4 == false ? "::" : "0.0.0.0"
  }
}
