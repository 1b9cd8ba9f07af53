import Model
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore
import ProconsulTelemetry

/// The network coordinates of nodes, which estimate round-trip times.
enum CoordinateSubject: Subject {
  static let commands: [any LogCommand.Type] = [CoordinateBatch.self]
  static let queries: [any ReadQuery.Type] = [CoordinateNodes.self, CoordinateNode.self]
  static let writes: [any WriteRequest.Type] = [CoordinateUpdate.self]
  static let endpoints = Endpoints.coordinates

  static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.coordinates, of: [NodeCoordinate].self, feature: nil, indexes: [IndexName.coordinates]
    ) { tables, writer in
      for row in tables.coordinates.rows.values { try writer.add([row.value]) }
    } restore: { batch, transaction in
      transaction.updateCoordinates(batch)
    }
  ]

  static func addLeaderTasks(to leader: inout LeaderContext) {
    let batching = leader.components[CoordinateBatching.self] ?? CoordinateBatching()
    let proposals = leader.proposals
    leader.add(CoordinateUpdates(batching, loop: leader.loop) { proposals.propose($0) })
  }
}

/// The command that stores coordinates. Its body is a plain list.
struct CoordinateBatch: LogCommand {
  static let commandTypes = [CommandType(6, feature: nil, isIgnorable: true)]
  private static let metric = MetricsRegistry.shared.sample("fsm.coordinate.batch-update")

  let coordinates: [NodeCoordinate]

  init(_ coordinates: [NodeCoordinate]) { self.coordinates = coordinates }
  init(type: UInt8, _ body: inout CommandBody) throws(CommandError) { coordinates = try body.decode() }

  var commandType: CommandType { Self.commandTypes[0] }
  var applyMetric: MetricSample? { Self.metric }

  func encodeBody(_ writer: inout MessagePackWriter) { coordinates.encode(&writer) }

  func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.updateCoordinates(coordinates)
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    coordinates.map { RequiredPermission(.nodeWrite($0.node)) }
  }
}

extension SnapshotRecord {
  static let coordinates: UInt8 = 6
}
