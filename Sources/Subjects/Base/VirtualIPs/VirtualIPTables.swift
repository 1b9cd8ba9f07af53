package import Model
package import ProconsulStore

extension Tables {
  /// The key of a service of this namespace, or of one of its ports.
  func addressKey(_ service: String, peer: String = "", port: String? = nil, closed: Bool = false) -> Key {
    .of(ServiceVirtualIP.origin(peer, scope), service, port, closed: closed)
  }

  /// The virtual IPs of all namespaces, in one table because no two services may have the same address.
  package var virtualIPs: Table<Row<ServiceVirtualIP>> {
    _read { yield self[shared: Schemas.virtualIPs] }
    _modify { yield &self[shared: Schemas.virtualIPs] }
  }

  var freeVirtualIPs: Table<Row<FreeVirtualIP>> {
    _read { yield self[shared: Schemas.freeVirtualIPs] }
    _modify { yield &self[shared: Schemas.freeVirtualIPs] }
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
    let key = old.addressKey(name, peer: peer)
    return old.virtualIPs[key] !== new.virtualIPs[key]
      || old.virtualIPs.rows.differs(from: new.virtualIPs.rows, below: old.addressKey(name, peer: peer, closed: true))
  }
}

extension ServiceVirtualIP {
  /// The rows of a service's ports follow that of the service.
  var key: Key {
    .of(
      Self.origin(service.peer, service.serviceName.scope), service.serviceName.name, portName.isEmpty ? nil : portName)
  }

  /// The first part of a key. It is unambiguous because peer names contain no slash.
  static func origin(_ peer: String, _ scope: Scope) -> String { scope.isDefault ? peer : "\(peer)/\(scope)" }

  fileprivate var occupied: [IPAddress] {
    [address.flatMap { IPAddress($0) }, VirtualAddressRange.ipv6(of: addresses)].compactMap(\.self)
  }
}
