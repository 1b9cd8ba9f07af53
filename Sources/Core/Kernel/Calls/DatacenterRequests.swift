import Model

/// The origin of a query, for sorting results by network distance.
package struct QuerySource: Record {
  package var datacenter = ""
  package var segment = ""
  /// The node to sort by distance from.
  package var node = ""
  package var nodePartition = ""
  package var ip = ""
  /// Disables sorting by distance from `node`.
  package var disableNode = false

  package init() {}

  /// The node to sort by distance from; "" for no sorting.
  package var near: String { disableNode ? "" : node }

  package static let schema = Schema<QuerySource>("structs.QuerySource") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Segment", \.segment)
    $0.field("Node", \.node)
    $0.field("NodePartition", \.nodePartition)
    $0.field("Ip", \.ip)
    $0.field("DisableNode", \.disableNode)
  }
}

/// The arguments of a read that has no parameters besides the datacenter.
package struct DCSpecificRequest: RPCSourcedRequest {
  package var datacenter = ""
  package var nodeMetaFilters = StringMap()
  package var source = QuerySource()
  package var peerName = ""
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<DCSpecificRequest>("structs.DCSpecificRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("Source", \.source)
    $0.field("PeerName", \.peerName)
    $0.embed(\.options)
  }
}

/// The arguments for listing datacenters.
package struct DatacentersRequest: RPCGeneralRequest {
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<DatacentersRequest>("structs.DatacentersRequest") {
    $0.embed(\.options)
  }
}
