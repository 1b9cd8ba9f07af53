package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// Begins or ends the maintenance of a node or an instance in the catalog, whether its agent runs or not. The result is false if
/// there is no such node or instance.
package struct CatalogMaintenance: RPCWriteRequest, NamespacedWrite {
  package static let method = "Catalog.Maintenance"
  package static var authorizesItself: Bool { true }
  package typealias Response = Bool

  package var datacenter = ""
  package var token = ""
  package var node = ""
  /// "" for the whole node.
  package var serviceID = ""
  package var isEnabled = false
  package var reason = ""

  package init() {}
  package init(request: Self) { self = request }
  package var request: Self { self }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    let service = serviceID.isEmpty ? nil : context.state.service(serviceID, node: node)?.value
    if try context.reader()?.allows(.nodeWrite(node)) == false {
      try context.require(service.map { .serviceWrite($0.service) } ?? .nodeWrite(node))
    }
    guard let node = context.state.node(named: node)?.value.node, serviceID.isEmpty || service != nil else {
      return .immediate(false)
    }
    var check = HealthCheck()
    check.node = node
    check.serviceID = service?.id ?? ""
    check.scope = service?.scope ?? context.state.scope.defaultNamespace
    check.checkID = CheckID.centralMaintenance(of: check.serviceID)
    check.name = service == nil ? "Central Node Maintenance" : "Central Service Maintenance"
    check.status = CheckStatus.critical.rawValue
    check.type = "maintenance"
    check.notes = reason
    check.output = reason
    // A registration would create the node again if it were removed meanwhile; this fails instead.
    var request = TxnRequest()
    request.datacenter = context.datacenter
    request.token = try context.author(.maintenance).logged
    let sidecars = service.map { context.state.sidecarsFollowing($0, node: node) } ?? []
    request.ops = ([check] + sidecars.map(check.inherited)).map { check in
      var operation = TxnOp()
      operation.check = Boxed(TxnCheckOp(isEnabled ? .set : .delete, check))
      return operation
    }
    return .command(Command(request).in(.default)) { (result) throws(ServerError) in
      if case .failed(let text) = result { throw .rejected(text) }
      return result.as(TxnResponse.self)?.errors.isEmpty == true
    }
  }

  package static let schema = Schema<CatalogMaintenance>("CatalogMaintenanceRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Node", \.node)
    $0.field("ServiceID", \.serviceID)
    $0.field("Enable", \.isEnabled)
    $0.field("Reason", \.reason)
    $0.field("Token", \.token)
  }
}

// Callers in the mesh choose among proxies, and the alias check of a sidecar sees only the checks that its agent runs. So sidecars
// get a copy of the maintenance.

extension HealthCheck {
  fileprivate static let inheritedName = "Central Maintenance of the Destination"

  fileprivate func inherited(by sidecar: NodeService) -> HealthCheck {
    var check = self
    check.serviceID = sidecar.id
    check.checkID = CheckID.centralMaintenance(of: sidecar.id)
    check.name = Self.inheritedName
    return check
  }
}

extension NodeService {
  /// The ID of the instance behind a sidecar. Like any ID, it defaults to the name.
  fileprivate var destinationID: String? {
    guard kind == ServiceKind.connectProxy else { return nil }
    return proxy.value.destinationServiceID.isEmpty
      ? proxy.value.destinationServiceName : proxy.value.destinationServiceID
  }
}

extension StateSnapshot {
  private func centralMaintenance(of serviceID: String, node: String) -> HealthCheck? {
    check(CheckID.centralMaintenance(of: serviceID), node: node)?.value
  }

  /// The sidecars of an instance, except those that an operator has put into maintenance themselves.
  fileprivate func sidecarsFollowing(_ service: NodeService, node: String) -> [NodeService] {
    (nodeServices(node).value?.services ?? []).map(\.value).filter { other in
      other.destinationID?.isSameName(as: service.id) == true && !other.id.isSameName(as: service.id)
        && [nil, HealthCheck.inheritedName].contains(centralMaintenance(of: other.id, node: node)?.name)
    }
  }

  /// The check for a sidecar that is registered during the maintenance of its instance.
  func maintenance(inheritedBy service: NodeService, node: String) -> HealthCheck? {
    guard let destination = service.destinationID, centralMaintenance(of: service.id, node: node) == nil else {
      return nil
    }
    return centralMaintenance(of: destination, node: node)?.inherited(by: service)
  }

  /// Whether a node of this partition is in central maintenance, or an instance on it in any namespace.
  package func hasCentralMaintenance(on node: String) -> Bool {
    let key = NodeKey(node)
    return tables.scopes(on: key).contains { scope in
      tables.in(scope).checks.rows.values(prefix: key.prefix).contains { $0.value.isCentralMaintenance }
    }
  }
}
