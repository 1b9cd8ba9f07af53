import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// The virtual address of a service of the mesh; nil without one.
package struct VirtualIPForService: ReadQuery {
  package static let method = "Catalog.VirtualIPForService"
  package var service: String

  package init(service: String) { self.service = service }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<String?> { state.virtualAddress(of: service) }
  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }
  package func limit(_ reply: inout String?, to reader: Reader) -> Bool { false }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(service) }
  package init(request: ServiceSpecificRequest) { self.init(service: request.serviceName) }
  package static func response(_ reply: String?) -> String { reply ?? "" }
  package static func reply(_ response: String) -> String? { response.isEmpty ? nil : response }
}

/// Gives a service virtual addresses that a user chose, beside the one that it was assigned, and takes them from all others.
package struct ManualAddressAssignment: WriteRequest {
  package static let method = "Internal.AssignManualServiceVIPs"
  /// How many a service may have: every proxy that calls it listens on all of them.
  static let countMax = 8

  package var service: String
  package var addresses: [String]

  package init(service: String, addresses: [String]) {
    self.service = service
    self.addresses = addresses
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ManualAddressOutcome> {
    if service.isEmpty { throw .invalid("Must provide service name") }
    if addresses.count > Self.countMax {
      throw .invalid("cannot associate more than \(Self.countMax) manual virtual IPs with the same service")
    }
    for address in addresses where IPAddress(address)?.isIPv4 != true {
      throw .invalid("\(address.goQuoted) is not a valid IPv4 address")
    }
    var row = ServiceVirtualIP()
    row.service = PeeredServiceName(service)
    row.manualIPs = addresses
    return .command(Command(row)) { (result) throws(ServerError) in
      if let outcome = result.as(ManualAddressOutcome.self) { return outcome }
      _ = try result.success(prefix: "raft apply failed: ")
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
