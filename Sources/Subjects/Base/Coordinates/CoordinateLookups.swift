package import Model
package import ProconsulStore

extension StateSnapshot {
  /// The coordinates of all nodes, sorted by name.
  package func coordinates() -> QueryResult<[Row<NodeCoordinate>]> {
    QueryResult(
      index: tables.index(of: IndexName.coordinates), value: Array(tables.coordinates.rows.values),
      watch: [.coordinates])
  }

  /// The coordinates of one node, one per segment.
  package func coordinates(node: String) -> QueryResult<[Row<NodeCoordinate>]> {
    let node = NodeKey(node)
    let rows = tables.coordinates.rows.values(prefix: node.prefix)
    return QueryResult(
      index: tables.index(of: IndexName.coordinates), value: Array(rows), watch: [.nodeCoordinates(node)])
  }

  /// The coordinate of a node, preferably in the default segment. Imported nodes have none.
  package func coordinate(of node: String, peer: String = "") -> Coordinate? {
    tables.coordinates.rows.values(prefix: .of(peer, node, closed: true)).first { _ in true }?.value.coord
  }
}
