import Model
import ProconsulStore

// Each named port of a mesh service has a virtual IP of its own. It outlasts the instances that have the port, so that it stays
// the same during a deployment. It is released with the address of the service, or when the service gets a new port.

extension StateTransaction {
  /// - Parameter ports: those of an instance that is about to be stored.
  mutating func assignPortAddresses(_ ports: [ServicePort], of service: String) {
    let missing = Set(ports.map(\.name.folded)).filter {
      tables.virtualIPs[tables.addressKey(service, port: $0)] == nil
    }
    if missing.isEmpty { return }
    let instances = tables.services.index(Schemas.ServiceIndex.connect).values(prefix: ServiceKey(service).prefix)
    let inUse = ports + instances.flatMap(\.service.value.meshPorts)
    releasePortAddresses(of: service, except: Set(inUse.map(\.name.folded)))
    for name in missing.sorted(by: bytewiseLess) where !name.isEmpty {
      assignAddress(to: PeeredServiceName(ServiceName(service, in: scope)), portName: name)
    }
  }

  /// The offsets are not used again: callers may still have the addresses, and would reach another port.
  ///
  /// - Parameter kept: names in lower case.
  mutating func releasePortAddresses(of service: String, except kept: Set<String>) {
    for row in tables.portAddresses(of: service) where !kept.contains(row.portName) {
      tables.virtualIPs.remove(row.key, owner: owner)
      addressesChanged(of: ServiceKey(service), at: index)
      bumpIndex(IndexName.portVirtualIPs)
    }
  }
}

extension Tables {
  fileprivate func portAddresses(of service: String) -> [ServiceVirtualIP] {
    virtualIPs.rows.values(prefix: addressKey(service, closed: true)).map(\.value).filter {
      !$0.portName.isEmpty && $0.service.serviceName.name.isSameName(as: service)
    }
  }
}

extension StateSnapshot {
  /// The virtual IPs of the named ports of a local service, by name in lower case.
  func portVirtualIPs(of service: String) -> QueryResult<[String: [String]]> {
    let addresses = tables.portAddresses(of: service).map { ($0.portName, $0.addresses) }
    return QueryResult(
      index: tables.index(of: IndexName.portVirtualIPs), value: Dictionary(addresses) { first, _ in first },
      watch: [.virtualIPs(ServiceKey(service))])
  }
}
