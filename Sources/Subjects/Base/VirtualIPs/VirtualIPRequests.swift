package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The virtual IP of a mesh service; nil if it has none.
package struct VirtualIPForService: LastGoodQuery, NamespacedQuery {
  package typealias Reply = String?
  package static let method = "Catalog.VirtualIPForService"
  package var service: String
  /// The peer that the service is imported from; "" for a local service.
  package var peer: String
  package var peerOfCatalog: String { peer }

  package init(service: String, peer: String = "") {
    self.service = service
    self.peer = peer
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<String?> { state.virtualIP(of: service, peer: peer) }

  package func isExported(to partition: String, by state: StateSnapshot) -> Bool? {
    peer.isEmpty ? state.partitions(importing: service).contains(partition) : nil
  }

  package func permission(_ reader: Reader) -> Permission? {
    if peer.isEmpty { return .serviceRead(service) }
    return reader.allows(.serviceRead(service), at: peer) ? nil : .serviceReadAll
  }

  package func limit(_ reply: inout String?, to reader: Reader) -> Bool { false }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service)
    request.peerName = peer
    return request
  }

  package init(request: ServiceSpecificRequest) { self.init(service: request.serviceName, peer: request.peerName) }
  package static func response(_ reply: String?) -> String { reply ?? "" }
  package static func reply(_ response: String) -> String? { response.isEmpty ? nil : response }
}

/// Gives a service manual virtual IPs in addition to its assigned one, and removes them from all other services.
package struct ManualVirtualIPAssignment: NamespacedWrite {
  package static let method = "Internal.AssignManualServiceVIPs"
  /// The limit per service: every proxy that calls it listens on all of them.
  static let countMax = 8

  package var service: String
  package var addresses: [String]

  package init(service: String, addresses: [String]) {
    self.service = service
    self.addresses = addresses
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ManualAddressOutcome> {
    if service.isEmpty { throw .invalid("the request has no service name") }
    if addresses.count > Self.countMax {
      throw .invalid("too many manual virtual IPs: a service may have at most \(Self.countMax)")
    }
    for address in addresses where IPAddress(address)?.isIPv4 != true {
      throw .invalid("\(address.goQuoted) is not a valid IPv4 address")
    }
    var row = ServiceVirtualIP()
    row.service = PeeredServiceName(service)
    row.manualIPs = addresses
    return .command(Command(row)) { (result) throws(ServerError) in
      if let outcome = result.as(ManualAddressOutcome.self) { return outcome }
      _ = try result.success(prefix: MatchedPhrase.applyFailed)
      return ManualAddressOutcome()
    }
  }

  package var request: AssignServiceManualVIPsRequest {
    var request = AssignServiceManualVIPsRequest()
    request.service = service
    request.manualVIPs = addresses
    return request
  }

  package init(request: AssignServiceManualVIPsRequest) {
    self.init(service: request.service, addresses: request.manualVIPs)
  }

  package typealias Response = ManualAddressOutcome
}

package struct AssignServiceManualVIPsRequest: RPCReadRequest, RPCWriteRequest {
  package var datacenter = ""
  package var nodeMetaFilters = StringMap()
  package var source = QuerySource()
  package var peerName = ""
  package var service = ""
  package var manualVIPs: [String] = []
  package var options = RPCQueryOptions()

  package init() {}

  package var token: String {
    get { options.token }
    set { options.token = newValue }
  }

  package static let schema = Schema<AssignServiceManualVIPsRequest>("structs.AssignServiceManualVIPsRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("Source", \.source)
    $0.field("PeerName", \.peerName)
    $0.field("Service", \.service)
    $0.field("ManualVIPs", \.manualVIPs)
    $0.embed(\.options)
  }
}
