package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The existing records that a catalog change is checked against: the servers' state, or one agent's registrations. Lookups
/// of names and ids ignore case.
package protocol CatalogRecords {
  func storedNode(named name: String) -> Node?
  func storedNode(id: String) -> Node?
  func storedService(_ id: String, node: String) -> NodeService?
  func storedCheck(_ id: String, node: String) -> HealthCheck?
  /// The code that config entries add to a proxy. Its agent merges it into the registration.
  func centralCode(for service: NodeService) -> [ProxyCode]
}

extension CatalogRecords {
  package func centralCode(for service: NodeService) -> [ProxyCode] { [] }
}

extension StateSnapshot: CatalogRecords {
  package func storedNode(named name: String) -> Node? { node(named: name)?.value }
  package func storedNode(id: String) -> Node? { id.isEmpty ? nil : node(id: id)?.value }
  package func storedService(_ id: String, node: String) -> NodeService? { service(id, node: node)?.value }
  package func storedCheck(_ id: String, node: String) -> HealthCheck? { check(id, node: node)?.value }
}

/// The permissions that catalog changes need. A node needs node write; an instance needs write on its service and, for a
/// proxy, on the destination; a check needs the permission for its instance, or else for its node.
package struct CatalogPermissions<Records: CatalogRecords> {
  private let records: Records
  /// The names of the services that earlier changes registered, by node and id.
  private var names: [ServiceKey: String] = [:]

  private struct ServiceKey: Hashable {
    let node: String
    let id: String

    init(_ id: String, node: String) {
      self.node = node.folded
      self.id = id.folded
    }
  }

  package init(_ records: Records) { self.records = records }

  // MARK: Nodes

  /// A node that reuses another node's id replaces that node.
  func toWrite(_ node: Node) -> [RequiredPermission] {
    let permissions = [RequiredPermission(.nodeWrite(node.node))]
    guard let other = records.storedNode(id: node.id)?.node, !other.isSameName(as: node.node) else {
      return permissions
    }
    return permissions + [RequiredPermission(.nodeWrite(other), isHidden: true)]
  }

  // MARK: Services

  mutating func toWrite(_ service: NodeService, node: String) -> [RequiredPermission] {
    var permissions = [RequiredPermission(.serviceWrite(service.service))]
    // A proxy receives the traffic of its destination.
    if service.kind == ServiceKind.connectProxy {
      permissions.append(RequiredPermission(.serviceWrite(service.proxy.value.destinationServiceName)))
    }
    if bringsCode(service, node: node) { permissions.append(RequiredPermission(.meshWrite)) }
    permissions += toReplace(service, node: node)
    names[ServiceKey(service.id, node: node)] = service.service
    return permissions
  }

  /// Whether a proxy would get code that comes from neither its stored registration nor config entries. Agents re-register
  /// both kinds with the service's token.
  private func bringsCode(_ service: NodeService, node: String) -> Bool {
    let code = service.proxyCode
    if code.isEmpty { return false }
    let stored = records.storedService(service.id, node: node)?.proxyCode ?? []
    if code == stored { return false }
    let known = stored + records.centralCode(for: service)
    return !code.allSatisfy(known.contains)
  }

  /// The permission for the stored service with the id of `service`, if it has another name.
  func toReplace(_ service: NodeService, node: String) -> [RequiredPermission] {
    guard let stored = name(ofService: service.id, node: node), stored != service.service else { return [] }
    return [RequiredPermission(.serviceWrite(stored), isHidden: true)]
  }

  private func name(ofService id: String, node: String) -> String? {
    names[ServiceKey(id, node: node)] ?? records.storedService(id, node: node)?.service
  }

  // MARK: Checks

  /// The permission for the check's owner. The service name in the check itself is not trusted.
  func toChange(_ check: HealthCheck, node: String) -> RequiredPermission {
    if check.serviceID.isEmpty { return RequiredPermission(.nodeWrite(node)) }
    let name = name(ofService: check.serviceID, node: node) ?? check.serviceName
    return RequiredPermission(name.isEmpty ? .nodeWrite(node) : .serviceWrite(name))
  }

  /// The permission for the stored check with this id, which may belong to another service.
  func toReplace(_ check: HealthCheck, node: String) -> RequiredPermission? {
    guard let stored = records.storedCheck(check.checkID, node: node) else { return nil }
    let required = toChange(stored, node: node)
    if required == toChange(check, node: node) { return nil }
    return RequiredPermission(required.permission, or: .nodeWrite(node), isHidden: true)
  }

  // MARK: Whole requests

  /// A registration of a node, a service and checks.
  package mutating func toRegister(_ request: RegisterRequest) -> [RequiredPermission] {
    var permissions: [RequiredPermission] = []
    if request.changes(records.storedNode(named: request.node)) { permissions = toWrite(request.nodeRow) }
    if let service = request.service { permissions += toWrite(service, node: request.node) }
    for check in (request.check.map { [$0] } ?? []) + request.checks {
      permissions.append(toChange(check, node: request.node))
      if let replaced = toReplace(check, node: request.node) { permissions.append(replaced) }
    }
    return permissions
  }

  /// Write access to a node permits deregistering everything on it.
  func toDeregister(_ request: DeregisterRequest) -> [RequiredPermission] {
    let node = Permission.nodeWrite(request.node)
    if !request.serviceID.isEmpty {
      guard let name = name(ofService: request.serviceID, node: request.node) else { return [RequiredPermission(node)] }
      return [RequiredPermission(.serviceWrite(name), or: node)]
    }
    if !request.checkID.isEmpty, let check = records.storedCheck(request.checkID, node: request.node) {
      return [RequiredPermission(toChange(check, node: request.node).permission, or: node)]
    }
    return [RequiredPermission(node)]
  }
}
