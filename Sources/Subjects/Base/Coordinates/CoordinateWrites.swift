package import Model
import ProconsulAuthorization
package import ProconsulKernel

/// Updates a node's network coordinate. The leader batches updates, so that a large cluster does not fill the log with them.
package struct CoordinateUpdate: PartitionedWrite {
  package static let method = "Coordinate.Update"
  /// The dimensionality of all coordinates in a cluster.
  static let dimensions = 8

  package var coordinate: NodeCoordinate

  package init(_ coordinate: NodeCoordinate) { self.coordinate = coordinate }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let position = coordinate.coord ?? Coordinate()
    if !position.isFinite { throw .invalid("the coordinate has a value that is not finite") }
    if position.vec.count != Self.dimensions {
      throw .invalid("the coordinate must have \(Self.dimensions) dimensions")
    }
    try context.require(.nodeWrite(coordinate.node))
    context.components[CoordinateUpdates.self]?.add(coordinate)
    return .immediate(())
  }

  package var request: CoordinateUpdateRequest {
    var request = CoordinateUpdateRequest()
    request.coordinate = coordinate
    return request
  }

  package init(request: CoordinateUpdateRequest) { self.init(request.coordinate) }
  package typealias Response = RPCEmpty
}

package struct CoordinateUpdateRequest: RPCWriteRequest {
  package var datacenter = ""
  package var coordinate = NodeCoordinate()
  package var token = ""

  package init() {}

  package static let schema = Schema<CoordinateUpdateRequest>("structs.CoordinateUpdateRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Node", \.coordinate.node)
    $0.field("Segment", \.coordinate.segment)
    $0.field("Coord", \.coordinate.coord)
    $0.field("Token", \.token)
  }
}
