import Model
package import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

// Permissions for changes of the agent's own services and checks: the same as for the catalog, to which they are synced.

extension LocalAgent {
  /// The permissions needed to register a service with its checks and its sidecar, including those for the entries it replaces.
  package func permissions(for registration: ServiceRegistration) -> [Permission] {
    var requests = [request(registration.service, registration.checks)]
    if var sidecar = registration.sidecar {
      // The default checks of a proxy need a port, but not a particular one.
      if sidecar.needsPort { sidecar.listen(on: 1) }
      requests.append(request(sidecar.service, sidecar.checks))
    }
    let required = permissions(for: requests)
    return choosesLogFile(registration) && !required.contains(.meshWrite) ? required + [.meshWrite] : required
  }

  /// Whether a proxy that runs as the agent's user would write to a file of the registration's choice.
  private func choosesLogFile(_ registration: ServiceRegistration) -> Bool {
    guard registration.managedProxy != nil, let sidecar = registration.sidecar else { return false }
    return !sidecar.service.proxy.value.accessLogs.path.isEmpty
  }

  /// The permissions needed to register a check: for its service or the node, and for the check it replaces.
  ///
  /// - Throws: `noSuchService`.
  package func permissions(for registration: CheckRegistration) throws(LocalAgentError) -> [Permission] {
    let serviceID = registration.check.serviceID
    if !serviceID.isEmpty, service(serviceID) == nil { throw .noSuchService(id: serviceID) }
    return permissions(for: [request(nil, [registration])])
  }

  /// The tokens that sync the node, the services and the checks, each with the permissions that a full sync needs.
  package var heldTokens: [HeldToken] {
    let (services, checks, tokens) = core.withLock {
      (Array($0.state.presentServices), Array($0.state.presentChecks), $0.tokens)
    }
    let ofServices = services.map { entry in
      HeldToken(tokens.token(entry.token, entry.origin), in: scope) { [self] in
        // A proxy's code needs `mesh:write` whenever the catalog does not have that code yet.
        permissions(for: [request(entry.service, [])]) + (entry.service.proxyCode.isEmpty ? [] : [.meshWrite])
      }
    }
    let ofChecks = checks.map { entry in
      HeldToken(tokens.token(entry.token, entry.origin), in: scope) { [self] in
        [service(entry.check.serviceID).map { .serviceWrite($0.service) } ?? .nodeWrite(nodeName)]
      }
    }
    let ofNode = HeldToken(tokens.agent.isEmpty ? tokens.user : tokens.agent, in: scope) { [nodeName] in
      [.nodeWrite(nodeName)] + services.map { .serviceRead($0.service.service) }
    }
    return ofServices + ofChecks + [ofNode]
  }

  private func request(_ service: NodeService?, _ checks: [CheckRegistration]) -> RegisterRequest {
    var request = RegisterRequest()
    request.node = nodeName
    request.skipNodeUpdate = true
    request.service = service
    request.checks = checks.map(\.check)
    return request
  }

  /// The distinct permissions in order. The agent always requires the permission for the owner of a record.
  private func permissions(for requests: [RegisterRequest]) -> [Permission] {
    // Within the lock: a copy of the state that outlives it would make the next change copy the whole state.
    let required = core.withLock { core in
      var catalog = CatalogPermissions(OwnRecords(node: core.state.node.name, state: core.state))
      return requests.flatMap { catalog.toRegister($0) }
    }
    return required.map(\.permission).withoutDuplicates
  }
}

/// The services and checks of one agent. The catalog compares their ids without regard to case.
private struct OwnRecords: CatalogRecords {
  let node: String
  let state: LocalState

  func storedNode(named name: String) -> Node? {
    var row = Node()
    row.node = node
    return row
  }

  func storedNode(id: String) -> Node? { nil }

  func storedService(_ id: String, node: String) -> NodeService? {
    if let exact = state.service(id) { return exact.service }
    return state.index.servicesByFoldedID[id.folded].min().flatMap { state.service($0)?.service }
  }

  func storedCheck(_ id: String, node: String) -> HealthCheck? {
    if let exact = state.check(id) { return exact.check }
    return state.index.checksByFoldedID[id.folded].min().flatMap { state.check($0)?.check } ?? reservedCheck(id)
  }

  /// Reserved checks belong to the node or to their service, whether they exist or not.
  private func reservedCheck(_ id: String) -> HealthCheck? {
    var check = HealthCheck()
    check.checkID = id
    if id.isSameName(as: CheckID.serfHealth) || id.isSameName(as: CheckID.nodeMaintenance) { return check }
    guard id.folded.hasPrefix(CheckID.serviceMaintenancePrefix),
      let service = storedService(String(id.dropFirst(CheckID.serviceMaintenancePrefix.count)), node: node)
    else { return nil }
    check.serviceID = service.id
    return check
  }
}
