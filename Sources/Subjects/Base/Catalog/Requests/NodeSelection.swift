package import Model
package import ProconsulKernel
import ProconsulStore

/// Filters and sorts the nodes of a response.
package struct NodeSelection: Sendable, Hashable {
  /// Only nodes that have all of this metadata.
  package var nodeMeta: StringMap
  /// Sorts by round-trip time from this node; "" keeps the catalog's order, and `_ip` means the node with the address `ip`.
  package var near: String
  package var ip: String

  package init(nodeMeta: StringMap = StringMap(), near: String = "", ip: String = "") {
    self.nodeMeta = nodeMeta
    self.near = near
    self.ip = ip
  }

  /// The node to measure distances from.
  private func origin(in state: StateSnapshot) -> Coordinate? {
    if near.isEmpty { return nil }
    guard near == "_ip" else { return state.coordinate(of: near) }
    let node = ip.isEmpty ? nil : state.nodes().value.first { $0.value.address == ip }
    return node.flatMap { state.coordinate(of: $0.value.node) }
  }

  /// The elements whose node is selected. The sort is stable, and nodes without a coordinate come last.
  func apply<Element>(to elements: [Element], in state: StateSnapshot, node: (Element) -> Row<Node>?) -> [Element] {
    var selected = elements
    if !nodeMeta.isEmpty {
      selected = elements.filter { node($0)?.value.meta.contains(all: nodeMeta) ?? false }
    }
    guard let origin = origin(in: state) else { return selected }
    let distances = selected.enumerated().map { place, element in
      let coordinate = node(element).flatMap { state.coordinate(of: $0.value.node, peer: $0.value.peerName) }
      return (place: place, distance: coordinate.map { origin.distance(to: $0) } ?? .infinity)
    }
    return
      distances
      .sorted { ($0.distance, $0.place) < ($1.distance, $1.place) }
      .map { selected[$0.place] }
  }
}

/// A request that can filter and sort its nodes.
package protocol SelectiveRequest: RPCSourcedRequest {
  var nodeMetaFilters: StringMap { get set }
}

extension SelectiveRequest {
  @inline(__always)
  init(_ selection: NodeSelection) {
    self.init()
    nodeMetaFilters = selection.nodeMeta
    source.node = selection.near
    source.ip = selection.ip
  }

  var selection: NodeSelection { NodeSelection(nodeMeta: nodeMetaFilters, near: source.near, ip: source.ip) }
}
