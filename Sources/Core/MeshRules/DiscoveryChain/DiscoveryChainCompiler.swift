package import Model

/// Compiles the config entries of a service, and of the services they refer to, into its discovery chain.
///
/// A chain has up to three stages: a router matches requests, splitters distribute them by weight, and resolvers define the
/// instances and the failover. Only the router of the service itself applies. Nested splitters are flattened into one. A
/// resolver with a redirect is replaced by its target.
package struct DiscoveryChainCompiler: Sendable {
  /// The default connect timeout of proxies.
  package static let defaultConnectTimeout = GoDuration.seconds(5)
  /// Maximum length of a chain of splitters or of redirects.
  package static let depthMax = 128
  /// Maximum number of splits in a chain after flattening. The weights of one splitter have as many steps.
  package static let splitsMax = 10_000
  /// Maximum number of entry lookups to find all targets of a chain. Every server compiles the chains affected by a change: a
  /// failover to many datacenters over many redirects must not overload them.
  package static let stepsMax = 20_000
  /// Maximum number of header modifiers combined by nested splitters.
  package static let modifiersMax = 20_000

  /// The datacenter in which the chain is evaluated.
  package var datacenter: String
  /// The trust domain of the cluster, which is part of target names.
  package var trustDomain: String
  package var overrides: DiscoveryChainOverrides

  package init(
    datacenter: String, trustDomain: String, overrides: DiscoveryChainOverrides = DiscoveryChainOverrides()
  ) {
    self.datacenter = datacenter
    self.trustDomain = trustDomain
    self.overrides = overrides
  }

  /// The chain of a service, without virtual IPs, which the caller adds.
  package func compile(
    _ service: String, in source: some ConfigEntrySource
  ) throws(DiscoveryChainError) -> CompiledDiscoveryChain {
    var compilation = ChainCompilation(service: ServiceName(service, in: source.scope), settings: self, source: source)
    return try compilation.run()
  }
}

/// Why a discovery chain cannot be compiled.
package enum DiscoveryChainError: Error, Equatable, CustomStringConvertible {
  /// Routers and splitters need a layer 7 protocol.
  case noAdvancedRouting(chain: ServiceName, protocol: String)
  /// All services of a chain must have the same protocol.
  case inconsistentProtocols(chain: String, service: String, protocol: String, expected: String)
  case missingSubset(service: String, subset: String)
  case missingGroup(String)
  /// The target ids in the cycle, from the first one back to itself.
  case circularRedirect([String])
  /// The node keys in the cycle, from the first one back to itself.
  case circularReference([String])
  /// Instances of external services are unknown, so subsets and the like are impossible.
  case external(service: String, feature: String)
  case tooDeep(chain: String, limit: Int)
  case tooManyRedirects(chain: String, limit: Int)
  case tooManySplits(chain: String, limit: Int)
  case tooManySteps(chain: String, limit: Int)
  case tooManyModifiers(chain: String, limit: Int)

  package var description: String {
    switch self {
    case .noAdvancedRouting(let chain, let `protocol`):
      "routers and splitters need HTTP, but \(chain.label.goQuoted) has protocol \(`protocol`.goQuoted); "
        + httpRemedy(for: chain)
    case .inconsistentProtocols(let chain, let service, let `protocol`, let expected):
      "\(chain.goQuoted) leads to \(service.goQuoted), whose protocol \(`protocol`.goQuoted) differs from "
        + "\(expected.goQuoted); give both the same Protocol in their service-defaults"
    case .missingSubset(let service, let subset):
      "\(service.goQuoted) has no subset \(subset.goQuoted); define it in the service-resolver of that service"
    case .missingGroup(let name): "there is no sameness-group named \(name); write that entry first"
    case .circularRedirect(let targets):
      "resolver redirects form a loop: [\(targets.joined(separator: " -> "))]; remove one of them"
    case .circularReference(let nodes):
      "splitters form a loop: [\(nodes.joined(separator: " -> "))]; remove one of the splits"
    case .external(let service, let feature):
      "\(service.goQuoted) is outside the mesh, so its resolver cannot have \(feature); remove either that "
        + "or the service's ExternalSNI"
    case .tooDeep(let chain, let limit):
      "discovery chain \(chain.goQuoted) has more than \(limit) nested splitters"
    case .tooManyRedirects(let chain, let limit):
      "discovery chain \(chain.goQuoted) has more than \(limit) consecutive redirects"
    case .tooManySplits(let chain, let limit):
      "discovery chain \(chain.goQuoted) has more than \(limit) splits"
    case .tooManySteps(let chain, let limit):
      "discovery chain \(chain.goQuoted) needs more than \(limit) lookups to find its targets"
    case .tooManyModifiers(let chain, let limit):
      "discovery chain \(chain.goQuoted) combines more than \(limit) header modifiers"
    }
  }
}
