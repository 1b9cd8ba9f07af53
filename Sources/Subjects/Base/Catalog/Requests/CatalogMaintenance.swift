package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore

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
    var operation = TxnOp()
    operation.check = Boxed(TxnCheckOp(isEnabled ? .set : .delete, check))
    request.ops = [operation]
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
