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

  /// Most lists are of one service, whose name is then checked once.
  package static func areVisible(_ list: [ServiceInstance], to reader: Reader) -> Bool {
    guard let first = list.first else { return true }
    guard first.isVisible(to: reader) else { return false }
    let isInOwnScope = first.service.value.scope == reader.scope
    return list.withUnsafeBufferPointer { instances in
      instances.indices.dropFirst().allSatisfy { place in
        guard isInOwnScope, instances[place].isOfSameService(as: first) else {
          return instances[place].isVisible(to: reader)
        }
        return reader.allows(.nodeRead(instances[place].node.value.node), at: instances[place].node.value.peerName)
      }
    }
  }

  private func isOfSameService(as other: ServiceInstance) -> Bool {
    service.value.service.utf8.elementsEqual(other.service.value.service.utf8)
      && service.value.scope == other.service.value.scope && service.value.peerName == other.service.value.peerName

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
