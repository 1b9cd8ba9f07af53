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
    primary: { .of($0.value.service.peer, $0.value.service.serviceName.name) })

  /// The first byte of a key: released addresses, and the row that counts the assigned ones.
  static let returnedAddress: Key = [0]
  static let addressCounter: Key = [1]
  static let freeVirtualIPs = TableKey<Row<FreeVirtualIP>>(
    primary: { ($0.value.isCounter ? addressCounter : returnedAddress) + $0.value.ip.bytes })
}

extension IndexName {
  static let virtualIPs = "service-virtual-ips"
  static let importedVirtualIPs = "service-virtual-ips.imported"
}
