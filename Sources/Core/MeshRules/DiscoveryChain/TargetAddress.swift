package import Model

/// The address of a target: a service or subset, in a datacenter or at a peer.
package struct TargetAddress: Hashable {
  var service: ServiceName
  var subset: String
  /// "" for a peer.
  var datacenter: String
  var peer: String

  package init(service: ServiceName, subset: String = "", datacenter: String, peer: String = "") {
    self.service = service
    self.subset = subset
    self.datacenter = datacenter
    self.peer = peer
  }

  package var id: String {
    MeshNames.targetID(PeeredServiceName(service, peer: peer), subset: subset, datacenter: datacenter)
  }

  /// The name and SNI of the target in proxies. "" for a peer, which has its own trust domain.
  package func serverName(trustDomain: String) -> String {
    guard peer.isEmpty else { return "" }
    return MeshNames(trustDomain: trustDomain).serverName(service, subset: subset, datacenter: datacenter)
  }

  /// The address with some parts replaced.
  ///
  /// A subset belongs to its service: changing the service drops it. An address at a peer returns to the local cluster unless a
  /// peer is given.
  /// - Parameter home: the local datacenter.
  func changed(
    service: ServiceName? = nil, subset: String = "", datacenter: String = "", peer: String = "", home: String
  ) -> TargetAddress {
    var address = self
    if let service, service != address.service {
      address.service = service
      address.subset = ""
    }
    if !subset.isEmpty { address.subset = subset }
    address.peer = peer
    if !peer.isEmpty {
      address.datacenter = ""
    } else if !datacenter.isEmpty {
      address.datacenter = datacenter
    } else if address.datacenter.isEmpty {
      address.datacenter = home
    }
    return address
  }
}
