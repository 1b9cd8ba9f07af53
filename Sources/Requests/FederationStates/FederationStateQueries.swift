import AccessControl
import Model
import State
import Telemetry

/// What a datacenter tells the others.
public struct FederationStateGet: DescribedQuery, SingleRightQuery {
  public static let method = "FederationState.Get"
  public static let duration = RequestMetrics.duration("federation_state.get")
  public var name = ""

  public init() {}
  public init(of datacenter: String) { name = datacenter }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<Row<FederationState>?> { state.federationState(of: name) }

  public var right: Permission { .operatorRead }
  /// All of them are written in the primary datacenter, and are up to date only there.
  public func forPrimary(_ here: ForwardingContext) -> Self? { self }

  public static let arguments = describe("structs.FederationStateQuery") {
    $0.field("TargetDatacenter", \.query.name)
  }
  public typealias Response = IndexedReply<FederationStateContent>
}

/// The same of all datacenters.
public struct FederationStateList: PlainQuery, SingleRightQuery {
  public static let method = "FederationState.List"
  public static let duration = RequestMetrics.duration("federation_state.list")

  public init() {}

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<FederationState>]> { state.federationStates() }

  public var right: Permission { .operatorRead }
  public func forPrimary(_ here: ForwardingContext) -> Self? { self }
  public typealias Response = IndexedReply<FederationStatesContent>
}

/// The mesh gateways of all datacenters that have any.
public struct FederationGateways: CacheableQuery, PlainQuery {
  public static let method = "FederationState.ListMeshGateways"
  public static let duration = RequestMetrics.duration("federation_state.list_mesh_gateways")

  public init() {}

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[String: [CheckServiceNode]]> {
    state.federationStates().map { states in
      var gateways: [String: [CheckServiceNode]] = [:]
      for state in states where !state.value.meshGateways.isEmpty {
        gateways[state.value.datacenter] = state.value.meshGateways
      }
      return gateways
    }
  }

  /// Gateways are shown as the catalog of their own datacenter would show them.
  public func limit(_ reply: inout [String: [CheckServiceNode]], to reader: Reader) -> Bool {
    var isFiltered = false
    for (datacenter, gateways) in reply {
      let visible = gateways.filter { $0.instance?.isVisible(to: reader) ?? false }
      if visible.count == gateways.count { continue }
      isFiltered = true
      reply[datacenter] = visible.isEmpty ? nil : visible
    }
    return isFiltered
  }

  public typealias Response = IndexedReply<FederationGatewaysContent>
}

public enum FederationStateContent: IndexedContent {
  public typealias Value = Row<FederationState>?
  public static let schema = describe("structs.FederationStateResponse", "State")
}

public enum FederationStatesContent: IndexedContent {
  public typealias Value = [Row<FederationState>]
  public static let schema = describe("structs.IndexedFederationStates", "States")
}

public enum FederationGatewaysContent: IndexedContent {
  public static let empty: [String: [CheckServiceNode]] = [:]
  public static let schema = describe("structs.DatacenterIndexedCheckServiceNodes", "DatacenterNodes")
}
