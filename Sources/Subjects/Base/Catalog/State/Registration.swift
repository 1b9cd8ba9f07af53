package import Model
package import ProconsulStore

extension StateTransaction {
  /// Registers a node, a service and checks. Unchanged objects are not written.
  ///
  /// - Throws: see `StateError`. Nothing has changed then.
  package mutating func register(_ request: RegisterRequest) throws(StateError) {
    if request.node.isEmpty { throw .incompleteNode }
    let node = request.nodeRow
    let key = node.key
    let writesNode = nodeEntry(key) == nil || !request.skipNodeUpdate
    if writesNode { try checkIdentity(of: node) }
    let checks = request.checkRows
    // Renaming a node removes its services.
    let services = writesNode && renamedNode(node) != nil ? nil : tables.services
    try Self.check(checks, of: request) { services?[key.bytes(of: $0)] != nil }
    if writesNode { put(node) }
    if let service = request.serviceRow { put(service, node: key) }
    for check in checks { put(check) }
  }

  /// Validates a registration, so that it cannot fail half-way.
  private static func check(
    _ checks: [HealthCheck], of request: RegisterRequest, isStoredService: (String) -> Bool
  ) throws(StateError) {
    if let service = request.service, service.service.isEmpty || service.id.isEmpty {
      throw .incompleteService(node: request.node)
    }
    for check in checks {
      if !check.node.isSameName(as: request.node) {
        throw .checkOfOtherNode(check: check.checkID, node: check.node, request: request.node)
      }
      if check.checkID.isEmpty { throw .checkWithoutID(node: request.node) }
      guard !check.serviceID.isEmpty else { continue }
      let isRegistered = request.service?.id.isSameName(as: check.serviceID) ?? false
      if !isRegistered, !isStoredService(check.serviceID) {
        throw .unknownService(id: check.serviceID, check: check.checkID)
      }
    }
  }

  /// Deregisters the given service, else the given check, else the whole node, if it exists.
  package mutating func deregister(_ request: DeregisterRequest) {
    let node = NodeKey(request.node, peer: request.peerName)
    if !request.serviceID.isEmpty {
      removeService(request.serviceID, node: node)
    } else if !request.checkID.isEmpty {
      removeCheck(request.checkID, node: node)
    } else {
      removeNode(node)
    }
  }
}

extension RegisterRequest {
  /// Whether the request changes the stored node; nil for a new node.
  package func changes(_ stored: Node?) -> Bool {
    guard let stored else { return true }
    if skipNodeUpdate { return false }
    var row = nodeRow
    row.datacenter = stored.datacenter
    return !row.isSame(as: stored)
  }

  /// The node of the request, without indexes.
  package var nodeRow: Node {
    var row = Node()
    row.id = id
    row.node = node
    row.address = address
    row.datacenter = datacenter
    row.peerName = peerName
    row.taggedAddresses = taggedAddresses
    row.meta = nodeMeta
    row.locality = locality
    return row
  }

  /// The service of the request, with the peer of the node.
  var serviceRow: NodeService? {
    var row = service
    row?.peerName = peerName
    return row
  }

  /// All checks of the request, each with its node.
  var checkRows: [HealthCheck] {
    var rows = check.map { [$0] + checks } ?? checks
    for place in rows.indices {
      if rows[place].node.isEmpty { rows[place].node = node }
      if rows[place].peerName != peerName { rows[place].peerName = peerName }
    }
    return rows
  }
}
