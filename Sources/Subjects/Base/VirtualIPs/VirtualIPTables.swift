import Model
import ProconsulStore

extension Tables {
  var virtualIPs: Table<Row<ServiceVirtualIP>> {
    _read { yield self[Schemas.virtualIPs] }
    _modify { yield &self[Schemas.virtualIPs] }
  }

  var freeVirtualIPs: Table<Row<FreeVirtualIP>> {
    _read { yield self[Schemas.freeVirtualIPs] }
    _modify { yield &self[Schemas.freeVirtualIPs] }
  }
}

extension Schemas {
  static let virtualIPs = TableKey<Row<ServiceVirtualIP>>(
    primary: { $0.value.key },
    indexes: [.init { row in row.value.occupied.map { Key.of($0.description, closed: true) + row.value.key } }])

  /// The secondary index of `virtualIPs`, by each assigned address.
  static let virtualAddressIndex = 0

  /// The first byte of a key: released addresses, and the row that counts the assigned ones.
  static let returnedAddress: Key = [0]
  static let addressCounter: Key = [1]
  static let freeVirtualIPs = TableKey<Row<FreeVirtualIP>>(
    primary: { ($0.value.isCounter ? addressCounter : returnedAddress) + $0.value.ip.bytes })
}

extension IndexName {
  static let virtualIPs = "service-virtual-ips"
  static let portVirtualIPs = "service-virtual-ips.ports"
  static let importedVirtualIPs = "service-virtual-ips.imported"
}

extension WatchPoint {
  /// The virtual IPs of a service and of its named ports.
  static func virtualIPs(_ service: ServiceKey) -> Self {
    .part(virtualIPTopic, name: service.name, scope: service.peer)
  }

  private static let virtualIPTopic = WatchTopic { old, new, name, peer in
    old.virtualIPs[.of(peer, name)] !== new.virtualIPs[.of(peer, name)]
      || old.virtualIPs.rows.differs(from: new.virtualIPs.rows, below: .of(peer, name, closed: true))
  }
}

extension ServiceVirtualIP {
  /// The rows of a service's ports follow that of the service.
  var key: Key { .of(service.peer, service.serviceName.name, portName.isEmpty ? nil : portName) }

  fileprivate var occupied: [IPAddress] {
    [address.flatMap { IPAddress($0) }, VirtualAddressRange.ipv6(of: addresses)].compactMap(\.self)
  }
}
