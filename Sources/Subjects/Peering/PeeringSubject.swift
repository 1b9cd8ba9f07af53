import Model
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI

/// Cluster peering: two independent clusters that share chosen services (wire/peering.md).
///
/// The acceptor generates a token, and the dialer uses it. Afterwards the leaders keep one stream open, over which both send
/// what they export. What arrives is stored in the catalog under the name of the peer.
package enum PeeringSubject: Subject {
  package static let commands: [any LogCommand.Type] = [PeeringCommand.self]
  package static let queries: [any ReadQuery.Type] = [
    PeeringRead.self, PeeringList.self, TrustBundleRead.self, TrustBundlesOfService.self, ExportedServicesGet.self,
    ResolvedExportedServices.self, PeeredUpstreams.self, PeeredExports.self, ExportsToPeer.self,
  ]
  package static let writes: [any WriteRequest.Type] = [
    PeeringGenerateToken.self, PeeringEstablish.self, PeeringDelete.self, SecretExchange.self,
  ]
  package static let endpoints = Endpoints.peering + Endpoints.exports

  package static let snapshotSections = [
    section(35, Schemas.peerings), section(38, Schemas.trustBundles), section(40, Schemas.peeringSecrets),
  ]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    guard let settings = leader.components[PeeringSettings.self] else { return }
    leader.add(PeeringManager(settings, leader))
  }

  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    if !leader.scope.isDefault, leader.scope.isDefaultNamespace { addLeaderTasks(to: &leader) }
  }

  /// Each record is a protobuf message within MessagePack. One that does not decode is kept as it is.
  private static func section<Value: ProtobufMessage>(_ type: UInt8, _ table: TableKey<Row<Value>>) -> SnapshotSection {
    var section = SnapshotSection(type, feature: .peerings, indexes: [IndexName.peerings, IndexName.trustBundles]) {
      tables, writer in
      for row in tables[table].rows.values { try writer.add { $0.binary(row.value.protobuf()) } }
    } read: { reader, transaction in
      guard let message = try? reader.binary(), let record = try? Value(protobuf: message) else { return false }
      transaction.tables[table].put(Row(record), owner: transaction.owner)
      return true
    }
    section.followsIndexes = true
    section.finish = { if $0.scope.isDefaultNamespace { $0.tables.updatePeerNames() } }
    return section.namespaced
  }
}

extension LogFeature {
  static let peerings = LogFeature(name: "a cluster peering", consul: ReleaseNumber(1, 14))
  /// Earlier releases only store the peerings that Consul has made.
  static let peeringStreams = LogFeature(
    name: "a cluster peering", consul: ReleaseNumber(1, 14))
}
