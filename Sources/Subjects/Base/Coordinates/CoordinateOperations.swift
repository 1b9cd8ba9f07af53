package import Model
package import ProconsulStore

extension StateTransaction {
  /// Stores coordinates. Ignores unknown nodes and invalid coordinates.
  package mutating func updateCoordinates(_ batch: [NodeCoordinate]) {
    for var coordinate in batch {
      coordinate.partition = scope.partitionOrEmpty
      let node = NodeKey(coordinate.node)
      guard let position = coordinate.coord, position.isFinite, nodeEntry(node) != nil else { continue }
      tables.coordinates.put(Row(coordinate), owner: owner)
      coordinatesChanged(of: node)
    }
  }

  mutating func removeCoordinates(of node: NodeKey) {
    let removed = tables.coordinates.remove(prefix: node.prefix, owner: owner)
    if !removed.isEmpty { coordinatesChanged(of: node) }
  }

  private mutating func coordinatesChanged(of node: NodeKey) {
    bumpIndex(IndexName.coordinates)
    notifyWatchers(of: .coordinates)
    notifyWatchers(of: .nodeCoordinates(node))
  }
}
