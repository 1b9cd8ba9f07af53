package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// The network coordinates of nodes, which estimate round-trip times.
package enum CoordinateSubject: Subject {
  package static let commands: [any LogCommand.Type] = [CoordinateBatch.self]
  package static let queries: [any ReadQuery.Type] = [CoordinateNodes.self, CoordinateNode.self]
  package static let writes: [any WriteRequest.Type] = [CoordinateUpdate.self]
  package static let endpoints = Endpoints.coordinates

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.coordinates, of: [NodeCoordinate].self, feature: nil, indexes: [IndexName.coordinates]
    ) { tables, writer in
      guard tables.scope.isDefaultNamespace else { return }
      for row in tables.coordinates.rows.values { try writer.add([row.value]) }
    } restore: { batch, transaction in
      transaction.updateCoordinates(batch)
    }.namespaced
  ]

  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    guard leader.scope.isDefaultNamespace else { return }
    let batching = leader.components[CoordinateBatching.self] ?? CoordinateBatching()
    let proposals = leader.proposals
    leader.add(CoordinateUpdates(batching, loop: leader.loop) { proposals.propose($0) })
  }
}

/// The command that stores coordinates. Its body is a plain list.
package struct CoordinateBatch: LogCommand {
  package static let commandTypes = [CommandType(6, feature: nil, isIgnorable: true)]
  private static let metric = MetricsRegistry.shared.sample("fsm.coordinate.batch-update")

  let coordinates: [NodeCoordinate]

  init(_ coordinates: [NodeCoordinate]) { self.coordinates = coordinates }
  package init(type: UInt8, _ body: inout CommandBody) throws(CommandError) { coordinates = try body.decode() }

  package var commandType: CommandType { Self.commandTypes[0] }
  package var applyMetric: MetricSample? { Self.metric }

  package func encodeBody(_ writer: inout MessagePackWriter) { coordinates.encode(&writer) }

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.updateCoordinates(coordinates)
    return .done
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    coordinates.map { RequiredPermission(.nodeWrite($0.node)) }
  }
}

extension SnapshotRecord {
  static let coordinates: UInt8 = 6
}
