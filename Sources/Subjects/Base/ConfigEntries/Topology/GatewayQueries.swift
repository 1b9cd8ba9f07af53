package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The services behind an ingress or a terminating gateway.
package struct CatalogGatewayServices: CacheableQuery, IndexedQuery, NamespacedQuery {
  package typealias Reply = [GatewayService]
  package typealias Value = [GatewayService]
  package typealias Response = IndexedReply<Self>
  package static let method = "Catalog.GatewayServices"
  package var gateway: String

  package init(gateway: String) { self.gateway = gateway }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[GatewayService]> { state.gatewayServices(gateway) }
  package func permission(_ reader: Reader) -> Permission? { .serviceRead(gateway) }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(gateway) }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(gateway: request.requiredName(of: "gateway"))
  }

  package static let schema = describe("structs.IndexedGatewayServices", "Services", .neverNil)
}

/// The gateways of a kind that expose a service.
package struct ServiceGateways: NamespacedQuery {
  package static let method = "Internal.ServiceGateways"
  package var service: String
  package var kind: String

  package init(service: String, kind: String) {
    self.service = service
    self.kind = kind
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    state.healthServiceNodes(service, connect: true).map { found in found.filter { $0.service.value.kind == kind } }
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service)
    request.serviceKind = kind
    return request
  }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(service: request.requiredName(), kind: request.serviceKind)
  }

  package typealias Response = IndexedCheckServiceNodes
}
