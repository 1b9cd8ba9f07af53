package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The coordinates of all nodes.
package struct CoordinateNodes: PartitionedQuery, PlainQuery, IndexedQuery {
  package typealias Value = [Row<NodeCoordinate>]
  package typealias Response = IndexedReply<Self>
  package static let method = "Coordinate.ListNodes"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<NodeCoordinate>]> { state.coordinates() }

  package static let schema = describe("structs.IndexedCoordinates", "Coordinates", .neverNil)
}

package typealias IndexedCoordinates = IndexedReply<CoordinateNodes>

/// The coordinates of one node, one per segment.
package struct CoordinateNode: LocalNodeQuery, PartitionedQuery {
  package static let method = "Coordinate.Node"
  package var node: String

  package init(node: String) { self.node = node }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<NodeCoordinate>]> { state.coordinates(node: node) }

  package func permission(_ reader: Reader) -> Permission? { .nodeRead(node) }

  package typealias Response = IndexedCoordinates
}

extension NodeCoordinate: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.nodeRead(node)) }
}
