package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore
package import ProconsulTelemetry

/// Registers a node with a service and checks.
package struct CatalogRegister: NamespacedWrite {
  package static let method = "Catalog.Register"
  package static let duration = RequestMetrics.duration("catalog.register", isHot: true)
  package var request: RegisterRequest

  package init(_ request: RegisterRequest) { self.request = request }
  package init(request: RegisterRequest) { self.request = request }
  package typealias Response = RPCEmpty

  package func prepare(_ context: WriteContext, cause: ChangeCause) throws(ServerError) -> PreparedWrite<Bool> {
    // Only the stream of a peering writes such rows.
    let peers = [request.peerName, request.service?.peerName, request.check?.peerName] + request.checks.map(\.peerName)
    if let peer = peers.compactMap(\.self).first(where: { !$0.isEmpty }) {
      throw .rejected(StateError.importedRow(peer: peer).description)
    }
    var request = request
    request.datacenter = context.datacenter
    request.token = try context.author(cause).logged
    try Self.checkNode(request)
    if var service = request.service {
      try CatalogRules.complete(&service)
      request.service = service
      if let check = context.state.maintenance(inheritedBy: service, node: request.node) {
        request.checks.append(check)
      }
    }
    try Self.completeChecks(&request)
    return .command(Command(request)) { (result) throws(ServerError) in
      try result.success(prefix: "")
    }
  }

  private static func checkNode(_ request: RegisterRequest) throws(ServerError) {
    if request.node.isEmpty { throw .invalid(MatchedPhrase.Recorded.nodeRequired) }
    if request.address.isEmpty, !request.skipNodeUpdate {
      throw .invalid("the node has no address: set Address, or SkipNodeUpdate to keep the stored node")
    }
    try CatalogRules.checkNodeID(request.id)
  }

  /// Merges the checks into one list, and gives each the node's name and an id.
  private static func completeChecks(_ request: inout RegisterRequest) throws(ServerError) {
    if let check = request.check {
      request.checks.append(check)
      request.check = nil
    }
    for index in request.checks.indices {
      var check = request.checks[index]
      if check.node.isEmpty { check.node = request.node }
      if check.checkID.isEmpty { check.checkID = check.name }
      if check.type.isEmpty { check.type = check.definition.value.kind }
      if check.node.lowercased() != request.node.lowercased() {
        throw .invalid(
          "check '\(check.checkID)' names node '\(check.node)': omit its Node, or use '\(request.node)'")
      }
      if let problem = check.definition.value.options.expectationProblem { throw .invalid(problem) }
      request.checks[index] = check
    }
  }
}

/// Removes a service, a check or a whole node from the catalog.
package struct CatalogDeregister: NamespacedWrite {
  package static let method = "Catalog.Deregister"
  package static let duration = RequestMetrics.duration("catalog.deregister")
  package var request: DeregisterRequest

  package init(_ request: DeregisterRequest) { self.request = request }
  package init(request: DeregisterRequest) { self.request = request }
  package typealias Response = RPCEmpty

  package func prepare(_ context: WriteContext, cause: ChangeCause) throws(ServerError) -> PreparedWrite<Bool> {
    if request.node.isEmpty { throw .invalid(MatchedPhrase.Recorded.nodeRequired) }
    if !request.peerName.isEmpty {
      // Objects imported from peers cannot be deregistered here.
      try context.require(.nodeWrite(request.node))
      return .immediate(true)
    }
    var request = request
    request.datacenter = context.datacenter
    request.token = try context.author(cause).logged
    // A node and its own checks are in the default namespace.
    let isOfNode = request.serviceID.isEmpty && context.state.check(request.checkID, node: request.node) == nil
    let context =
      isOfNode && context.state.isNodeCheck(request.checkID, node: request.node)
      ? context.in(context.state.scope.defaultNamespace) : context
    if request.serviceID.isEmpty,
      context.state.check(request.checkID, node: request.node)?.value.isCentralMaintenance == true
    {
      // Agents remove checks that they do not know. A denial is the only error that does not fail their whole sync.
      throw .permissionDenied(
        "this check represents central maintenance: end the maintenance with consul catalog maint -disable")
    }
    if let unknown = unknown(in: context.state), try context.reader()?.allows(.nodeWrite(request.node)) == false {
      throw .invalid(unknown)
    }
    return .command(Command(request).in(context.state.scope)) { (result) throws(ServerError) in
      try result.success(prefix: "")
    }
  }

  /// The error for a missing service or check. Only callers without write access to the node get it.
  private func unknown(in state: StateSnapshot) -> String? {
    if !request.serviceID.isEmpty {
      return state.service(request.serviceID, node: request.node) == nil
        ? "\(MatchedPhrase.unknownServiceID) '\(request.serviceID)'" : nil
    }
    if request.checkID.isEmpty || state.check(request.checkID, node: request.node) != nil { return nil }
    return "\(MatchedPhrase.unknownCheckID) '\(request.checkID)'"
  }
}

extension DeregisterRequest: RPCWriteRequest {}

extension RegisterRequest: RPCWriteRequest {}

extension StateSnapshot {
  fileprivate func isNodeCheck(_ id: String, node: String) -> Bool {
    tables.nodes[NodeKey(node).bytes]?.checks.contains { $0.value.checkID.isSameName(as: id) } ?? false
  }
}
