import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec
import Synchronization

/// Encodes the successive snapshots of a large proxy. It keeps the bytes of each cluster, filter chain and virtual host, and
/// translates only those that have changed. The result equals that of translating the whole snapshot, byte for byte.
package struct IncrementalEncoder: Sendable {
  /// The minimum number of clusters for incremental encoding. A smaller snapshot is cheap to translate, and keeping it
  /// would add to the memory of every small proxy.
  static let clustersMin = 16

  /// Cached results by name, each with the input from which it was computed.
  private struct Cache<Key: Hashable & Sendable, Input: Equatable & Sendable, Output: Sendable>: Sendable {
    private final class Entry: Sendable {
      let input: Input
      let output: Output
      let isUsed = Atomic(true)

      init(_ input: Input, _ output: Output) {
        self.input = input
        self.output = output
      }
    }

    private var entries: [Key: Entry] = [:]

    mutating func output(_ key: Key, _ input: Input, make: () throws -> Output) rethrows -> Output {
      if let known = entries[key], known.input == input {
        known.isUsed.store(true, ordering: .relaxed)
        return known.output
      }
      let output = try make()
      entries[key] = Entry(input, output)
      return output
    }

    /// Removes the entries that have not been used since the last call.
    mutating func sweep() {
      for key in entries.filter({ !$0.value.isUsed.exchange(false, ordering: .relaxed) }).keys { entries[key] = nil }
    }
  }

  private struct ChainKey: Hashable {
    let listener: String
    let destinations: [String]
    let serverNames: [String]
    let port: Int
  }

  private struct ChainInput: Equatable {
    let chain: ListenerChain
    /// The route table is an input too, because the chain's filters depend on what its routes require.
    let table: [RouteTable]
  }

  private struct HostKey: Hashable {
    let table: String
    let name: String
    let isAmongTokens: Bool
  }

  /// All that a translation can depend on, except for clusters, listeners and route tables.
  private var settings = ProxySnapshot()
  private var abilities = EnvoyAbilities()
  private var clusters = Cache<String, ProxyCluster, EnvoyResource>()
  private var chains = Cache<ChainKey, ChainInput, [UInt8]>()
  private var hosts = Cache<HostKey, VirtualHost, [UInt8]>()

  package init() {}

  /// The clusters, listeners, routes and secrets. Nil if the snapshot is small, or if any part of it needs more than a
  /// plain translation.
  mutating func resources(of translation: Translation) -> [EnvoyResource]? {
    let snapshot = translation.snapshot
    guard snapshot.clusters.count >= Self.clustersMin, snapshot.isTranslatedAsItIs else {
      self = IncrementalEncoder()
      return nil
    }
    if case let current = snapshot.settings, current != settings || translation.abilities != abilities {
      self = IncrementalEncoder()
      settings = current
      abilities = translation.abilities
    }
    defer {
      clusters.sweep()
      chains.sweep()
      hosts.sweep()
    }
    return try? encode(translation)
  }

  private mutating func encode(_ translation: Translation) throws -> [EnvoyResource] {
    let snapshot = translation.snapshot
    var resources = try snapshot.clusters.map { cluster in
      try clusters.output(cluster.name, cluster) { try EnvoyResource(.cluster, translation.message(cluster)) }
    }
    resources += try translation.ownClusters.map { try EnvoyResource(.cluster, $0) }
    resources += try snapshot.listeners.map { try encode($0, translation) }
    resources += try snapshot.routeTables.map { try encode($0, translation) }
    resources += try translation.secrets.map { try EnvoyResource(.secret, $0) }
    return resources
  }

  // A protobuf message is the concatenation of its fields. `EnvoyMessages` writes them in the order of their field
  // numbers.

  private mutating func encode(_ listener: ProxyListener, _ translation: Translation) throws -> EnvoyResource {
    let id = listener.id
    let type = EnvoyResourceType.listener.rawValue
    var bytes = try EnvoyMessages.encode(translation.fieldsBeforeChains(of: listener), as: type)
    for chain in listener.chains {
      let key = ChainKey(
        listener: id, destinations: chain.match.destinations, serverNames: chain.match.serverNames,
        port: chain.match.destinationPort)
      let table = translation.routeTables[chain.http?.routeTable ?? ""].map { [$0] } ?? []
      bytes += try chains.output(key, ChainInput(chain: chain, table: table)) {
        try EnvoyMessages.encode(["filterChains": [translation.message(chain)]], as: type)
      }
    }
    bytes += try EnvoyMessages.encode(translation.fieldsAfterChains(of: listener), as: type)
    return EnvoyResource(.listener, id, bytes)
  }

  private mutating func encode(_ table: RouteTable, _ translation: Translation) throws -> EnvoyResource {
    let type = EnvoyResourceType.routes.rawValue
    let verifiesTokens = !table.tokenProviderNames.isEmpty
    var bytes = try EnvoyMessages.encode(["name": .string(table.name)], as: type)
    for host in table.hosts {
      bytes += try hosts.output(HostKey(table: table.name, name: host.name, isAmongTokens: verifiesTokens), host) {
        try EnvoyMessages.encode(["virtualHosts": [translation.message(host, amongTokens: verifiesTokens)]], as: type)
      }
    }
    bytes += try EnvoyMessages.encode(translation.fieldsAfterHosts(of: table), as: type)
    return EnvoyResource(.routes, table.name, bytes)
  }
}

extension ProxySnapshot {
  /// Whether a plain translation is enough. Extensions modify whole messages, and user-supplied JSON replaces them.
  fileprivate var isTranslatedAsItIs: Bool {
    extensions.isEmpty && clusters.allSatisfy { $0.envoyJSON.isEmpty } && listeners.allSatisfy { $0.envoyJSON.isEmpty }
  }

  fileprivate var settings: ProxySnapshot {
    var settings = self
    settings.clusters = []
    settings.listeners = []
    settings.routeTables = []
    settings.problems = []
    settings.closed = []
    return settings
  }
}
