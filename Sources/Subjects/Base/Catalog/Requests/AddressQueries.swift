package import Model
package import ProconsulKernel
package import ProconsulStore

/// Finds the node or the services with an IP address.
package struct CatalogByAddress: LastGoodQuery, PartitionedQuery {
  package typealias Reply = AddressOwners
  package static let method = "Internal.CatalogByAddress"
  package var address: String

  package init(address: String) { self.address = address }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<AddressOwners> { state.owners(ofAddress: address) }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest()
    request.serviceAddress = address
    return request
  }

  package init(request: ServiceSpecificRequest) { self.init(address: request.serviceAddress) }
  package typealias Response = CatalogByAddressResponse
}

package struct CatalogByAddressResponse: SingleValueReply {
  package var value = AddressOwners()
  package var meta = RPCQueryMeta()

  package init() {}
  package init(_ value: AddressOwners) { self.value = value }

  package static let schema = Schema<CatalogByAddressResponse>("structs.CatalogByAddressResponse") {
    $0.field("Node", \.value.node)
    $0.field("Services", \.value.services)
    $0.embed(\.meta)
  }
}
