package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The catalog's usage counts, keyed by datacenter.
package struct UsageQuery: SinglePermissionQuery, IndexedQuery {
  package typealias Value = [String: ServiceUsage]
  package typealias Response = IndexedReply<Self>
  package static let method = "Operator.Usage"
  /// The datacenter's name, for the response.
  package var datacenter: String

  package init(datacenter: String) { self.datacenter = datacenter }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String: ServiceUsage]> {
    let nodes = state.nodes()
    let services = state.services()
    let usage = ServiceUsage(state.usage(), servers: state.serviceNodes("consul", tags: []).value.count)
    return QueryResult(
      index: max(nodes.index, services.index), value: [datacenter: usage], watch: nodes.watch + services.watch)
  }

  package var requiredPermission: Permission { .operatorRead }

  package var request: OperatorUsageRequest {
    var request = OperatorUsageRequest()
    request.datacenter = datacenter
    return request
  }

  package init(request: OperatorUsageRequest) { self.init(datacenter: request.datacenter) }

  package static let empty: [String: ServiceUsage] = [:]
  package static let schema = describe("structs.Usage", "Usage")
}

package struct OperatorUsageRequest: RPCReadRequest {
  package var datacenter = ""
  package var isGlobal = false
  package var nodeMetaFilters = StringMap()
  package var source = QuerySource()
  package var peerName = ""
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<OperatorUsageRequest>("structs.OperatorUsageRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Global", \.isGlobal)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("Source", \.source)
    $0.field("PeerName", \.peerName)
    $0.embed(\.options)
  }
}

package struct ServiceUsage: Record {
  package var nodes = 0
  package var services = 0
  package var serviceInstances = 0
  /// Instances by mesh kind; every kind is present.
  package var connectServiceInstances: [String: Int] = [:]
  package var billableServiceInstances = 0

  package init() {}

  /// - Parameter servers: the instances that are servers of the cluster themselves.
  init(_ counts: UsageCounts, servers: Int) {
    nodes = counts.nodes
    services = counts.services
    serviceInstances = counts.serviceInstances
    for kind in UsageCounts.meshKinds { connectServiceInstances[kind] = counts.instancesByKind[kind] ?? 0 }
    billableServiceInstances = counts.billableInstances(servers: servers)
  }

  package static let schema = Schema<ServiceUsage>("structs.ServiceUsage") {
    $0.field("Nodes", \.nodes)
    $0.field("Services", \.services)
    $0.field("ServiceInstances", \.serviceInstances)
    $0.field("ConnectServiceInstances", \.connectServiceInstances)
    $0.field("BillableServiceInstances", \.billableServiceInstances)
  }
}
