package import Model
import ProconsulAuthorization
package import ProconsulKernel

// Which parts of the catalog a token may see.

extension Node: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.nodeRead(node), at: peerName) }
}

extension NodeService: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.in(scope).allows(.serviceRead(service), at: peerName) }
}

extension ServiceSummary: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.allows(.serviceRead(name)) }
}

extension GatewayService: Guarded {
  package func isVisible(to reader: Reader) -> Bool { service.isVisible(to: reader) }
}

extension HealthCheck: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    reader.allows(.nodeRead(node), at: peerName)
      && (serviceName.isEmpty || reader.allows(.serviceRead(serviceName), at: peerName))
  }
}

extension ServiceInstance: Guarded {
  package func isVisible(to reader: Reader) -> Bool {
    guard reader.allows(.nodeRead(node.value.node), at: node.value.peerName) else { return false }
    // The terminating gateway of a service may be in another namespace.
    if service.value.scope != reader.scope { return service.value.isVisible(to: reader) }
    return reader.allows(.serviceRead(service.value.service), at: service.value.peerName)
  }

  /// Most lists contain a single service, whose name is then checked only once.
  package static func areVisible(_ list: [ServiceInstance], to reader: Reader) -> Bool {
    guard let first = list.first else { return true }
    guard first.isVisible(to: reader) else { return false }
    let name = first.service.value.service
    let peer = first.service.value.peerName
    let scope = reader.scope
    // Rules compare bytes. A string that is equal to an ASCII string of its length has the same bytes.
    let isCheckedOnce = first.service.value.scope == scope && name.utf8.allSatisfy { $0 < 0x80 }
    return list.withUnsafeBufferPointer { instances in
      instances.indices.dropFirst().allSatisfy { place in
        let service = instances[place].service
        guard isCheckedOnce, service.value.service == name, service.value.service.utf8.count == name.utf8.count,
          service.value.scope == scope, service.value.peerName == peer
        else { return instances[place].isVisible(to: reader) }
        let node = instances[place].node
        return reader.allows(.nodeRead(node.value.node), at: node.value.peerName)
      }
    }
  }
}

extension NodeDetails {
  mutating func limit(to reader: Reader) -> Bool {
    let hidesServices = services.limit(to: reader)
    let hidesChecks = checks.limit(to: reader)
    return hidesServices || hidesChecks
  }
}

extension AddressOwners: GuardedReply {
  package mutating func limit(to reader: Reader) -> Bool {
    let hidesNode = node.limit(to: reader)
    let hidesServices = services.limit(to: reader)
    return hidesNode || hidesServices
  }
}
