import Model
package import ProconsulStore

extension Tables {
  var coordinates: Table<Row<NodeCoordinate>> {
    _read { yield self[ofPartition: Schemas.coordinates] }
    _modify { yield &self[ofPartition: Schemas.coordinates] }
  }
}

extension Schemas {
  static let coordinates = TableKey<Row<NodeCoordinate>>(
    primary: { .of("", $0.value.node, $0.value.segment) })
}

extension IndexName {
  static let coordinates = "coordinates"
}

extension WatchPoint {
  package static var coordinates: Self { .part(coordinatesTopic) }
  package static func nodeCoordinates(_ node: NodeKey) -> Self {
    .part(nodeCoordinatesTopic, name: node.name, scope: node.peer)
  }

  private static let coordinatesTopic = WatchTopic { old, new, _, _ in
    old.coordinates.rows.differs(from: new.coordinates.rows)
  }
  private static let nodeCoordinatesTopic = WatchTopic { old, new, node, peer in
    old.coordinates.rows.differs(from: new.coordinates.rows, below: NodeKey(node, peer: peer).prefix)
  }
}
