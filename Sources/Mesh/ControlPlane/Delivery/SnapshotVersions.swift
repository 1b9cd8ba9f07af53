import Model
import ProconsulProxySpec

/// A snapshot without the endpoints that come from the catalog.
struct SnapshotFrame: Sendable {
  let snapshot: ProxySnapshot
  let hash: UInt64
  /// The positions of the clusters that follow each source.
  let clusters: [EndpointSource: [Int]]

  init(_ snapshot: ProxySnapshot) {
    var clusters: [EndpointSource: [Int]] = [:]
    for (place, cluster) in snapshot.clusters.enumerated() where cluster.discovery == .followed {
      if let source = cluster.source { clusters[source, default: []].append(place) }
    }
    self.snapshot = snapshot
    self.clusters = clusters
    hash = StructureHash(snapshot.json).value
  }
}

/// The endpoints of one source.
struct HashedEndpoints: Sendable {
  let endpoints: [ProxyEndpoint]
  let hash: UInt64

  init(_ endpoints: [ProxyEndpoint], of source: EndpointSource) {
    self.endpoints = endpoints
    hash = StructureHash([source.json] + endpoints.map(\.json)).value
  }
}

/// The current snapshot of a built-in proxy, and how it differs from the one that the proxy is known to have.
///
/// The hash depends on the content alone, so it stays valid when the agent restarts. It combines the hashes of the frame and of
/// each source's endpoints, so a change of one source does not read the others.
struct SnapshotVersions: Sendable {
  private(set) var snapshot: ProxySnapshot
  let frameHash: UInt64
  private let clusters: [EndpointSource: [Int]]
  private var endpoints: [EndpointSource: HashedEndpoints] = [:]
  private var digest: UInt64
  /// The hash of the proxy's version, and its endpoints for the sources that have changed since.
  private var base: (hash: String, endpoints: [EndpointSource: [ProxyEndpoint]])?

  init(_ frame: SnapshotFrame, _ endpoints: [EndpointSource: HashedEndpoints]) {
    snapshot = frame.snapshot
    frameHash = frame.hash
    clusters = frame.clusters
    digest = frame.hash
    for (source, found) in endpoints { set(found, of: source) }
  }

  var hash: String { String(digest, radix: 16) }

  /// Ignores sources that no cluster follows.
  mutating func set(_ new: HashedEndpoints, of source: EndpointSource) {
    guard let places = clusters[source] else { return }
    let old = endpoints.updateValue(new, forKey: source)
    if old?.hash == new.hash { return }
    digest ^= (old?.hash ?? 0) ^ new.hash
    if base?.endpoints[source] == nil { base?.endpoints[source] = old?.endpoints ?? [] }
    for place in places { snapshot.clusters[place].endpoints = new.endpoints }
  }

  /// Notes that the proxy has the current version, or is about to get it.
  mutating func markDelivered() { base = (hash, [:]) }

  /// What leads from a version to the current one; nil if that version is not known.
  func changes(since hash: String) -> SnapshotChanges? {
    var changes = SnapshotChanges()
    if hash == self.hash { return changes }
    guard let base, base.hash == hash else { return nil }
    for (source, old) in base.endpoints {
      for cluster in (clusters[source] ?? []).map({ snapshot.clusters[$0] }) where cluster.endpoints != old {
        changes.endpoints.append(EndpointChange(of: cluster.name, from: old, to: cluster.endpoints))
      }
    }
    return changes
  }
}
