import Model
import ProconsulStore

extension Tables {
  var peerings: Table<Row<Peering>> {
    _read { yield self[Schemas.peerings] }
    _modify { yield &self[Schemas.peerings] }
  }

  var trustBundles: Table<Row<TrustBundle>> {
    _read { yield self[Schemas.trustBundles] }
    _modify { yield &self[Schemas.trustBundles] }
  }

  var peeringSecrets: Table<Row<PeeringSecrets>> {
    _read { yield self[Schemas.peeringSecrets] }
    _modify { yield &self[Schemas.peeringSecrets] }
  }

  func peering(id: String) -> Peering? { peerings[.of(id)]?.value }
  func peering(named name: String) -> Peering? { peerings.index(Schemas.PeeringIndex.name).value(.of(name))?.value }
  /// Sorted by name.
  var allPeerings: [Peering] { peerings.index(Schemas.PeeringIndex.name).values.map(\.value) }
  func secrets(ofPeering id: String) -> PeeringSecrets? { peeringSecrets[.of(id)]?.value }

  /// A peer's roots. They count no longer once the peering has ended, although the leader removes them a moment later.
  func trustBundle(of peer: String) -> TrustBundle? {
    peering(named: peer)?.hasEnded == false ? trustBundles[.of(peer)]?.value : nil
  }
}

extension Schemas {
  enum PeeringIndex {
    static let name = 0
  }
  static let peerings = TableKey<Row<Peering>>(
    primary: { .of($0.value.id) }, indexes: [.init { [.of($0.value.name)] }])
  static let trustBundles = TableKey<Row<TrustBundle>>(primary: { .of($0.value.peerName) })
  static let peeringSecrets = TableKey<Row<PeeringSecrets>>(primary: { .of($0.value.peeringID) })
}

extension IndexName {
  static let peerings = "peering"
  static let trustBundles = "peering-trust-bundles"
}

extension StateSnapshot {
  /// Sorted.
  var peerNames: QueryResult<[String]> { result(tables.allPeerings.map(\.name), following: IndexName.peerings) }

  /// A result that changes with the given rows of the index table.
  func result<Value>(_ value: Value, following names: String...) -> QueryResult<Value> {
    QueryResult(index: names.map { tables.index(of: $0) }.max() ?? 0, value: value, watch: names.map { .index($0) })
  }
}

extension QueryResult {
  /// Makes this result depend on another one, and returns the other's value.
  @discardableResult
  mutating func follow<Other>(_ other: QueryResult<Other>) -> Other {
    index = max(index, other.index)
    watch += other.watch
    return other.value
  }
}
