package import Model
import ProconsulRoutes

extension Node: WANAddressed {
  package var withWANAddresses: Node {
    var node = self
    if let address = taggedAddresses["wan"], !address.isEmpty { node.address = address }
    return node
  }
}

extension NodeService: WANAddressed {
  package var withWANAddresses: NodeService {
    var service = self
    guard let wan = taggedAddresses["wan"], !wan.address.isEmpty else { return service }
    service.address = wan.address
    guard wan.port > 0 else { return service }
    if ports.isEmpty {
      service.port = wan.port
    } else {
      service.ports = ports.withDefaultNumber(wan.port)
    }
    return service
  }
}

extension ServiceInstance: WANAddressed {
  package var withWANAddresses: ServiceInstance {
    ServiceInstance(node: node.withWANAddresses, service: service.withWANAddresses, checks: checks)
  }
}

extension NodeServices: WANAddressed {
  package var withWANAddresses: NodeServices {
    NodeServices(node: node.withWANAddresses, services: services.map(\.withWANAddresses))
  }
}
