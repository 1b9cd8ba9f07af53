package import Model

extension ServiceInstance {
  /// The address within its own datacenter.
  package var address: ServiceAddress {
    let own = service.value.address
    return ServiceAddress(address: own.isEmpty ? node.value.address : own, port: service.value.defaultPort)
  }

  /// The address for other datacenters.
  package var wanAddress: ServiceAddress {
    if let given = service.value.taggedAddresses["wan"], !given.address.isEmpty {
      return ServiceAddress(address: given.address, port: given.port == 0 ? service.value.defaultPort : given.port)
    }
    var address = address
    if service.value.address.isEmpty, let given = node.value.taggedAddresses["wan"], !given.isEmpty {
      address.address = given
    }
    return address
  }
}
