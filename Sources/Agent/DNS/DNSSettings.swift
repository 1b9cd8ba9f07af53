package import Model

/// The DNS settings: `dns_config`, `domain`, `alt_domain`, `recursors`, and the agent's node and datacenter. Defaults are those
/// of the configuration reference.
package struct DNSSettings: Sendable, Equatable {
  /// The agent's node name, for queries "near" it.
  package var nodeName = ""
  /// The agent's datacenter, the default in names.
  package var datacenter = "dc1"
  /// Whether the agent binds to an IPv6 address. Only then do its proxies accept connections to virtual IPv6 addresses.
  package var isDualStack = false
  package var namespaceLabels = NamespaceLabels.refused
  /// The default namespace of the agent's partition.
  package var scope = Scope.default

  /// The domain of the zone, with or without a final dot.
  package var domain = "consul"
  /// A second domain of the zone; responses use the domain of the query.
  package var alternativeDomain: String?

  /// Upstream servers for all other names: `address`, `address:port` or `[address]:port`; the default port is 53.
  package var recursors: [String] = []
  package var recursorStrategy = RecursorStrategy.sequential
  /// Timeout per upstream server.
  package var recursorTimeout = Duration.seconds(2)

  /// Whether any server may answer, not only the leader.
  package var allowStale = true
  /// How far a server may lag behind the leader; beyond that, the leader is queried.
  package var maxStale = Duration.seconds(87_600 * 3600)
  /// Whether a client agent answers from its cache.
  package var useCache = false
  /// Maximum age of cached results; zero: unlimited.
  package var cacheMaxAge = Duration.zero

  /// TTL of node lookups, in whole seconds.
  package var nodeTTL = Duration.zero
  /// TTL of service lookups, by name. `web` beats `w*` beats `*`; the default is 0.
  package var serviceTTL: [String: Duration] = [:]
  package var authority = Authority()

  /// Exclude instances with warnings, too, not only critical ones. Prepared queries have their own setting.
  package var onlyPassing = false
  /// Whether an instance's chance of being listed first is proportional to its weight, rather than equal for all.
  package var ordersByWeight = false
  /// Whether instances in the client's zone are listed first, followed by those in its region.
  package var prefersLocalZone = false
  /// The agent's locality, which is used for clients that are not nodes in the catalog.
  package var locality: Locality?
  /// Set the TC bit if records were omitted, so that clients retry over TCP.
  package var enableTruncate = false
  /// Maximum number of records in a UDP response to a client without EDNS; values above 8 have no effect.
  package var udpAnswerLimit = 3
  /// Maximum number of addresses in a response to A, AAAA or ANY for a service, over UDP and TCP; 0: all. Does not limit SRV.
  package var aRecordLimit = 0
  package var disableCompression = false
  /// Add node metadata as TXT records in the additional section. Responses to TXT and ANY always have them.
  package var enableAdditionalNodeMetaTXT = true
  /// Use WAN addresses for nodes and services of other datacenters.
  package var translateWANAddresses = false

  package init() {}

  /// The order in which recursors are queried.
  package enum RecursorStrategy: String, Sendable, CaseIterable {
    case sequential, random
  }

  /// The values of the SOA record, in seconds.
  package struct Authority: Sendable, Equatable {
    package var refresh: UInt32 = 3600
    package var retry: UInt32 = 600
    package var expire: UInt32 = 86400
    /// Also the TTL of negative responses.
    package var minimumTTL: UInt32 = 0

    package init() {}
  }
}

/// Why settings are invalid or the server could not start.
package enum DNSServerError: Error, Equatable, CustomStringConvertible {
  /// The domain is not a DNS name.
  case invalidDomain(String)
  /// The recursor has no valid address or port.
  case invalidRecursor(String)
  /// The listen address is not an IP address.
  case invalidListenAddress(String)
  /// The operating system rejected the address for this reason.
  case bind(address: String, network: String, reason: String)

  package var description: String {
    switch self {
    case .invalidDomain(let text): "invalid DNS domain \(text)"
    case .invalidRecursor(let text): "invalid recursor address \(text)"
    case .invalidListenAddress(let text): "invalid DNS listen address \(text)"
    case .bind(let address, let network, let reason): "failed to start \(network) DNS server on \(address): \(reason)"
    }
  }
}
