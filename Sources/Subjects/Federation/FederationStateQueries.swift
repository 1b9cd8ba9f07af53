package import Model
package import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// The federation state of one datacenter.
package struct FederationStateGet: DescribedQuery, SinglePermissionQuery {
  package static let method = "FederationState.Get"
  package static let duration = RequestMetrics.duration("federation_state.get")
  package var name = ""

  package init() {}
  package init(of datacenter: String) { name = datacenter }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<FederationState>?> {
    state.federationState(of: name)
  }

  package var requiredPermission: Permission { .operatorRead }
  /// Federation states are written in the primary datacenter, and are current only there.
  package func forPrimary(_ here: ForwardingContext) -> Self? { self }

  package static let arguments = describe("structs.FederationStateQuery") {
    $0.field("TargetDatacenter", \.query.name)
  }
  package typealias Response = IndexedReply<FederationStateContent>
}

/// The federation states of all datacenters.
package struct FederationStateList: PlainQuery, SinglePermissionQuery {
  package static let method = "FederationState.List"
  package static let duration = RequestMetrics.duration("federation_state.list")

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<FederationState>]> { state.federationStates() }

  package var requiredPermission: Permission { .operatorRead }
  package func forPrimary(_ here: ForwardingContext) -> Self? { self }
  package typealias Response = IndexedReply<FederationStatesContent>
}

/// The mesh gateways of all datacenters that have any.
package struct FederationGateways: CacheableQuery, PlainQuery {
  package typealias Reply = [String: [CheckServiceNode]]
  package static let method = "FederationState.ListMeshGateways"
  package static let duration = RequestMetrics.duration("federation_state.list_mesh_gateways")

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String: [CheckServiceNode]]> {
    state.federationStates().map { states in
      var gateways: [String: [CheckServiceNode]] = [:]
      for state in states where !state.value.meshGateways.isEmpty {
        gateways[state.value.datacenter] = state.value.meshGateways
      }
      return gateways
    }
  }

  /// Gateways are filtered with the same permissions as in their own datacenter's catalog.
  package func limit(_ reply: inout [String: [CheckServiceNode]], to reader: Reader) -> Bool {
    var isFiltered = false
    for (datacenter, gateways) in reply {
      let visible = gateways.filter { $0.instance?.isVisible(to: reader) ?? false }
      if visible.count == gateways.count { continue }
      isFiltered = true
      reply[datacenter] = visible.isEmpty ? nil : visible
    }
    return isFiltered
  }

  package typealias Response = IndexedReply<FederationGatewaysContent>
}

package enum FederationStateContent: IndexedContent {
  package typealias Value = Row<FederationState>?
  package static let schema = describe("structs.FederationStateResponse", "State")
}

package enum FederationStatesContent: IndexedContent {
  package typealias Value = [Row<FederationState>]
  package static let schema = describe("structs.IndexedFederationStates", "States")
}

package enum FederationGatewaysContent: IndexedContent {
  package static let empty: [String: [CheckServiceNode]] = [:]
  package static let schema = describe("structs.DatacenterIndexedCheckServiceNodes", "DatacenterNodes")
}
