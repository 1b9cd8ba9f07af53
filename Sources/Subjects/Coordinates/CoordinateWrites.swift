import Model
import ProconsulKernel

/// Tells where a node lies in the network. The leader gathers such news and logs them together, so that a large cluster does
/// not fill the log with them.
package struct CoordinateUpdate: WriteRequest {
  package static let method = "Coordinate.Update"
  /// The dimensions that all coordinates of a cluster have.
  static let dimensions = 8

  package var coordinate: NodeCoordinate

  package init(_ coordinate: NodeCoordinate) { self.coordinate = coordinate }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    let position = coordinate.coord ?? Coordinate()
    if !position.isFinite { throw .invalid("invalid coordinate") }
    if position.vec.count != Self.dimensions { throw .invalid("incompatible coordinate") }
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
