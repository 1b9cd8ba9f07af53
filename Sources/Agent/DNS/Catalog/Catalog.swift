package import Model
package import NIOCore
package import ProconsulBaseSubjects
package import ProconsulKernel

/// The data source of the resolver: the local state of a server, or the servers of a client agent.
package protocol DNSCatalog: Sendable {
  /// Answers a lookup.
  ///
  /// Called on `loop`. `completion` runs once on `loop`: before the call returns if local state has the answer, otherwise
  /// later.
  func find(
    _ lookup: CatalogLookup, _ options: CatalogReadOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (CatalogAnswer) -> Void)
}

/// A lookup in the catalog. Names are in lower case and match case-insensitively.
package enum CatalogLookup: Hashable, Sendable {
  /// A node by name, or else by id.
  case node(name: String, CatalogPlace)
  /// The instances of a service with the checks of instance and node, healthy or not.
  case service(ServiceLookup)
  /// The virtual IP of a mesh service.
  case virtualAddress(service: String, CatalogPlace)
  /// All virtual IPs that the servers have assigned to a local service and to its ports.
  case allVirtualAddresses(service: String, scope: Scope = .default)
  /// The result of a prepared query, by name or id. `client` is the client's address, for queries "near" it.
  case preparedQuery(name: String, datacenter: String, client: DNSAddress?)
  /// The node with this address, or else the services with it.
  case reverse(DNSAddress)
  /// Whether the datacenter or peer exists.
  case place(CatalogPlace)
}

package struct ServiceLookup: Hashable, Sendable {
  package enum Kind: Hashable, Sendable {
    /// The instances themselves.
    case typical
    /// The service's endpoints in the mesh: its proxies, gateways and native instances.
    case mesh
    /// The ingress gateways that expose the service.
    case ingress
    /// The API gateways that have a route to the service.
    case apiGateway
  }

  package var name: String
  /// Only instances with this tag, compared case-insensitively.
  package var tag: String?
  package var kind = Kind.typical
  package var place = CatalogPlace.local

  /// Hashes only the name, because the lookups of one query nearly always have different names.
  package func hash(into hasher: inout Hasher) { hasher.combine(name) }
}

/// The catalog to query.
package struct CatalogPlace: Hashable, Sendable {
  /// "" for the agent's own datacenter.
  package var datacenter = ""
  /// The peer from which the entries were imported; "" for none.
  package var peer = ""
  /// The sameness group to look in; "" for none. Its first member with healthy instances provides the result.
  package var group = ""
  package var scope = Scope.default

  package static let local = CatalogPlace()
}

/// How fresh answers must be, and whom they are for.
package struct CatalogReadOptions: Hashable, Sendable {
  package var allowStale: Bool
  package var maxStale: Duration
  package var useCache: Bool
  package var cacheMaxAge: Duration
  /// The caller's own token; nil for the agent's.
  package var token: String?
  var scope = Scope.default
  var onlyPassing: Bool

  init(_ settings: DNSSettings) {
    onlyPassing = settings.onlyPassing
    allowStale = settings.allowStale
    maxStale = settings.maxStale
    useCache = settings.useCache
    cacheMaxAge = settings.cacheMaxAge
    scope = settings.scope
  }
}

/// The result of a lookup.
package enum CatalogAnswer: Sendable {
  case node(Row<Node>)
  /// Empty if there are none, or none that the token may read.
  case instances([ServiceInstance])
  case preparedQuery(PreparedQueryAnswer)
  /// Nil if the service has no virtual IP.
  case virtualAddress(DNSAddress?)
  /// Each list has an IPv4 address, and an IPv6 address if that is from a configured range. Port names are in lower case.
  case allVirtualAddresses(service: [String], ports: [String: [String]])
  case reverseServices([Row<NodeService>])
  /// The datacenter or peer exists.
  case exists
  /// The node, query, peer or datacenter does not exist.
  case notFound
  /// No server was reachable, or the token is invalid.
  case failed(ServerError)
  /// No server is reachable, so this is the last response that a server gave.
  indirect case lastGood(CatalogAnswer)
}

/// The result of a prepared query, already filtered.
package struct PreparedQueryAnswer: Sendable {
  package var instances: [ServiceInstance]
  /// The service of the query; its TTL applies unless the query has its own.
  package var service: String
  package var ttl: Duration?
  /// Where the instances were found; after a failover, another datacenter.
  package var place = CatalogPlace.local
}
