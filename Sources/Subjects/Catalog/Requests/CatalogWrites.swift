import Model
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry

/// Puts a node with a service and checks into the catalog.
package struct CatalogRegister: WriteRequest {
  package static let method = "Catalog.Register"
  package static let duration = RequestMetrics.duration("catalog.register", isHot: true)
  package var request: RegisterRequest

  package init(_ request: RegisterRequest) { self.request = request }
  package init(request: RegisterRequest) { self.request = request }
  package typealias Response = RPCEmpty

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    // Only servers that know peerings log such rows.
    let peer = request.peerName
    if !peer.isEmpty { throw .rejected(StateError.importedRow(peer: peer).description) }
    var request = request
    request.datacenter = context.datacenter
    try Self.checkNode(request)
    if var service = request.service {
      try CatalogRules.complete(&service)
      request.service = service
    }
    try Self.completeChecks(&request)
    return .command(Command(request)) { (result) throws(ServerError) in
      try result.success(prefix: "")
    }
  }

  private static func checkNode(_ request: RegisterRequest) throws(ServerError) {
    if request.node.isEmpty { throw .invalid("Must provide node") }
    if request.address.isEmpty, !request.skipNodeUpdate {
      throw .invalid("Must provide address if SkipNodeUpdate is not set")
    }
    try CatalogRules.checkNodeID(request.id)
  }

  /// One list of checks, each with the node's name and an id.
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
          "Node '\(check.node)' for check '\(check.checkID)' doesn't match register request node '\(request.node)'")
      }
      request.checks[index] = check
    }
  }
}

/// Removes a service, a check or a whole node from the catalog.
package struct CatalogDeregister: WriteRequest {
  package static let method = "Catalog.Deregister"
  package static let duration = RequestMetrics.duration("catalog.deregister")
  package var request: DeregisterRequest

  package init(_ request: DeregisterRequest) { self.request = request }
  package init(request: DeregisterRequest) { self.request = request }
  package typealias Response = RPCEmpty

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if request.node.isEmpty { throw .invalid("Must provide node") }
    if !request.peerName.isEmpty {
      // What other clusters share is not removed here.
      try context.require(.nodeWrite(request.node))
      return .immediate(true)
    }
    var request = request
    request.datacenter = context.datacenter
    if let unknown = unknown(in: context.state), try context.reader()?.allows(.nodeWrite(request.node)) == false {
      throw .invalid(unknown)
    }
    return .command(Command(request)) { (result) throws(ServerError) in
      try result.success(prefix: "")
    }
  }

  /// What is to be removed and is not there: an error for those who may not change the node.
  private func unknown(in state: StateSnapshot) -> String? {
    if !request.serviceID.isEmpty {
      return state.service(request.serviceID, node: request.node) == nil
        ? "Unknown service ID '\(request.serviceID)'" : nil
    }
    if request.checkID.isEmpty || state.check(request.checkID, node: request.node) != nil { return nil }
    return "Unknown check ID '\(request.checkID)'"
  }
}
