import Model
import ProconsulRequests
import ProconsulState

/// What answers show of nodes and services, with the addresses under which other datacenters reach them
/// (`translate_wan_addrs`): those tagged `wan`, where there are any.
protocol WANAddressed {
  var withWANAddresses: Self { get }
}

extension Array: WANAddressed where Element: WANAddressed {
  var withWANAddresses: Self { map(\.withWANAddresses) }
}

extension Optional: WANAddressed where Wrapped: WANAddressed {
  var withWANAddresses: Self { map(\.withWANAddresses) }
}

extension Row: WANAddressed where Value: WANAddressed {
  var withWANAddresses: Row<Value> { Row(value.withWANAddresses) }
}

extension Node: WANAddressed {
  var withWANAddresses: Node {
    var node = self
    if let address = taggedAddresses["wan"], !address.isEmpty { node.address = address }
    return node
  }
}

extension NodeService: WANAddressed {
  var withWANAddresses: NodeService {
    var service = self
    guard let place = taggedAddresses["wan"], !place.address.isEmpty else { return service }
    service.address = place.address
    if place.port > 0 { service.port = place.port }
    return service
  }
}

extension ServiceInstance: WANAddressed {
  var withWANAddresses: ServiceInstance {
    ServiceInstance(node: node.withWANAddresses, service: service.withWANAddresses, checks: checks)
  }
}

extension NodeServices: WANAddressed {
  var withWANAddresses: NodeServices {
    NodeServices(node: node.withWANAddresses, services: services.map(\.withWANAddresses))
  }
}

extension Exchange {
  /// The answer as clients here are to see it: what lies in another datacenter by its addresses for others.
  func shown<Reply>(_ answer: Answer<Reply>, in datacenter: String) -> Answer<Reply> {
    guard api.settings.translatesWANAddresses, !datacenter.isEmpty, datacenter != api.backend.datacenter,
      let value = (answer.value as? any WANAddressed)?.withWANAddresses as? Reply
    else { return answer }
    var answer = answer
    answer.value = value
    return answer
  }
}
