import Model

/// Who asks, for answers that depend on it.
package struct QuerySource: Record {
  package var datacenter = ""
  package var segment = ""
  /// The node whose neighbours come first.
  package var node = ""
  package var nodePartition = ""
  package var ip = ""
  /// Whether the order is not to depend on `node`.
  package var disableNode = false

  package init() {}

  /// The node whose neighbours come first; "" for none.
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

/// Asks for something that a datacenter has one of.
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

/// Asks for all datacenters.
package struct DatacentersRequest: RPCGeneralRequest {
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<DatacentersRequest>("structs.DatacentersRequest") {
    $0.embed(\.options)
  }
}
