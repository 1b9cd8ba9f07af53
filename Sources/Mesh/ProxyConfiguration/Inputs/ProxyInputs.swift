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
  ///   - scope: the namespace; the default for what belongs to the whole datacenter.
  ///   - datacenter: "" for the local one.
  ///   - isRequired: whether the proxy must wait for the first result. Other datacenters may be unreachable.
  mutating func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool)
    -> Query.Reply?

  /// Like `answer` in the local datacenter, but the builder runs again only when the outline of the result changes.
  mutating func outline(of query: HealthServiceNodes, in scope: Scope) -> InstanceOutline?

  /// The leaf certificate for a service or gateway name.
  ///
  /// - Parameter hosts: additional DNS names, which clients outside the mesh use.
  mutating func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate?

  /// Returns one part for each recipe. Parts from an earlier pass may be reused if none of their inputs has changed.
  mutating func parts<Recipe: PartRecipe>(_ recipes: [Recipe], in context: Recipe.Context) -> [Recipe.Part]

  /// Whether a required result is pending, so that the snapshot of this pass will be discarded.
  var isWaiting: Bool { get }
}

extension ProxyInputs {
  package mutating func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope) -> Query.Reply? {
    answer(query, of: scope, in: "", isRequired: true)
  }

  /// The result of a query, if it is known. The proxy does not wait for it.
  package mutating func answerIfKnown<Query: CacheableQuery>(_ query: Query, of scope: Scope) -> Query.Reply? {
    answer(query, of: scope, in: "", isRequired: false)
  }

  package mutating func outline(of query: HealthServiceNodes, in scope: Scope) -> InstanceOutline? {
    answer(query, of: scope).map(InstanceOutline.init)
  }

  package mutating func certificate(of service: ServiceName) -> IssuedCertificate? {
    certificate(of: service, hosts: [])
  }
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
  /// Whether the agent has namespaces.
  package var hasTenancy = false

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

  /// The service whose identity the proxy presents.
  var identity: ServiceName { service.identity }

  /// The default bind address: the registration's IP address, or else all interfaces.
  var listeningAddress: String {
    if IPAddress(service.address) != nil { return service.address }
    return IPAddress(node.address)?.isIPv4 == false ? "::" : "0.0.0.0"
  }
}
