import Basics
package import Model
import ProconsulStore

/// A node in the catalog: its row and its node checks, sorted by id.
package final class NodeEntry: Sendable {
  /// The folded name, as used in keys.
  package let name: String
  package let node: Row<Node>
  package let checks: [Row<HealthCheck>]

  init(name: String, node: Row<Node>, checks: [Row<HealthCheck>]) {
    self.name = name
    self.node = node
    self.checks = checks
  }

  var key: NodeKey { NodeKey(name, peer: node.value.peerName) }
}

/// A service instance with its checks, sorted by id, so that health queries find both together.
package final class ServiceEntry: Sendable {
  /// The folded node name, as used in keys.
  package let nodeName: String
  package let service: Row<NodeService>
  package let checks: [Row<HealthCheck>]

  init(nodeName: String, service: Row<NodeService>, checks: [Row<HealthCheck>]) {
    self.nodeName = nodeName
    self.service = service
    self.checks = checks
  }

  /// The service of this instance.
  var serviceKey: ServiceKey { ServiceKey(service.value.service, peer: service.value.peerName) }

  /// The service that this instance provides in the mesh, or nil.
  var connectDestination: ServiceKey? {
    service.value.connectDestination.map { ServiceKey($0, peer: service.value.peerName) }
  }
}

extension NodeService {
  /// The service that this instance provides in the mesh, or nil.
  package var connectDestination: String? {
    if kind == ServiceKind.connectProxy { return proxy.value.destinationServiceName }
    return connect.isEmptyValue || !connect.value.native ? nil : service
  }
}

/// Records that a service name has an instance of a kind.
package final class KindName: Sendable {
  let kind: String
  let name: String

  init(kind: String, name: String) {
    self.kind = kind
    self.name = name
  }
}

extension [Row<HealthCheck>] {
  /// The first position whose check id is not less than `id`, in a sorted list.
  private func place(of id: Key) -> Int {
    partitionPoint { !Key.of($0.value.checkID).lexicographicallyPrecedes(id) }
  }

  private func has(_ id: Key, at place: Int) -> Bool { place < count && Key.of(self[place].value.checkID) == id }

  /// The list with `check` inserted, or replacing the check with its id.
  func with(_ check: Row<HealthCheck>) -> [Row<HealthCheck>] {
    let id = Key.of(check.value.checkID)
    let place = place(of: id)
    var result = self
    if has(id, at: place) {
      result[place] = check
    } else {
      result.reserveCapacity(count + 1)
      result.insert(check, at: place)
    }
    return result
  }

  /// The list without the check with this id.
  func without(_ id: String) -> [Row<HealthCheck>] {
    let id = Key.of(id)
    let place = place(of: id)
    guard has(id, at: place) else { return self }
    var result = self
    result.remove(at: place)
    return result
  }
}
