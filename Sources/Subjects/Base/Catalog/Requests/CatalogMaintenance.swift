package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// Starts or ends maintenance of a node or an instance in the catalog, whether or not its agent is running. The result
/// is false if there is no such node or instance.
package struct CatalogMaintenance: RPCWriteRequest, NamespacedWrite {
  package static let method = "Catalog.Maintenance"
  package static var authorizesItself: Bool { true }
  package typealias Response = Bool

  package var datacenter = ""
  package var token = ""
  package var node = ""
  /// The instance's ID; "" for the whole node.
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
    if !isEnabled, let service, let cause = context.state.maintenance(behind: service, node: node) {
      throw .invalid(
        "this service is the sidecar of \(cause.serviceID.goQuoted): end the maintenance of that instance first")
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
    // Use a transaction, which fails if the node was removed meanwhile. A registration would recreate the node.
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
      if case .failed(let error) = result { throw error }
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
  /// A proxy that names no instance counts as the sidecar of the instance that has the proxy's local service port, or
  /// the default ID.
  fileprivate func isSidecar(of instance: NodeService) -> Bool {
    guard kind == ServiceKind.connectProxy, !id.isSameName(as: instance.id) else { return false }
    let proxy = proxy.value
    guard proxy.destinationServiceID.isEmpty else { return proxy.destinationServiceID.isSameName(as: instance.id) }
    guard proxy.destinationServiceName.isSameName(as: instance.service) else { return false }
    return proxy.localServicePort == 0 || instance.port == 0
      ? instance.id.isSameName(as: instance.service) : proxy.localServicePort == instance.port
  }
}

extension StateSnapshot {
  private func centralMaintenance(of serviceID: String, node: String) -> HealthCheck? {
    check(CheckID.centralMaintenance(of: serviceID), node: node)?.value
  }

  /// The sidecars of an instance, except those that an operator has put into maintenance directly.
  fileprivate func sidecarsFollowing(_ service: NodeService, node: String) -> [NodeService] {
    (nodeServices(node).value?.services ?? []).map(\.value).filter { other in
      other.isSidecar(of: service)
        && [nil, HealthCheck.inheritedName].contains(centralMaintenance(of: other.id, node: node)?.name)
    }
  }

  /// The maintenance check for a sidecar that is registered while its instance is in maintenance.
  func maintenance(inheritedBy service: NodeService, node: String) -> HealthCheck? {
    guard let check = maintenance(behind: service, node: node), centralMaintenance(of: service.id, node: node) == nil
    else { return nil }
    return check.inherited(by: service)
  }

  /// The maintenance check of the instance behind a sidecar.
  fileprivate func maintenance(behind sidecar: NodeService, node: String) -> HealthCheck? {
    guard sidecar.kind == ServiceKind.connectProxy else { return nil }
    let named = sidecar.proxy.value.destinationServiceID
    guard named.isEmpty else {
      return named.isSameName(as: sidecar.id) ? nil : centralMaintenance(of: named, node: node)
    }
    let instance = nodeServices(node).value?.services.first { sidecar.isSidecar(of: $0.value) }
    return instance.flatMap { centralMaintenance(of: $0.value.id, node: node) }
  }

  /// Whether a node of this partition, or an instance on it in any namespace, is in central maintenance.
  package func hasCentralMaintenance(on node: String) -> Bool {
    let key = NodeKey(node)
    return tables.scopes(on: key).contains { scope in
      tables.in(scope).checks.rows.values(prefix: key.prefix).contains { $0.value.isCentralMaintenance }
    }
  }
}
