import Model
import ProconsulKernel
import ProconsulBaseSubjects
package import ProconsulStore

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

  package func peering(id: String) -> Peering? { peerings[.of(id)]?.value }
  package func peering(named name: String) -> Peering? {
    peerings.index(Schemas.PeeringIndex.name).value(.of(name))?.value
  }
  /// Sorted by name.
  var allPeerings: [Peering] { peerings.index(Schemas.PeeringIndex.name).values.map(\.value) }
  mutating func updatePeerNames() { peerNames = allPeerings.map(\.name) }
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
  static let trustBundles = "peering-trust-bundles"
}

extension StateSnapshot {
  /// The default namespace of the partition that owns a peering. Dialers know only the peering's ID.
  func scope(ofPeering id: String) -> Scope? { tables.partitions.first { tables.in($0).peering(id: id) != nil } }
}
