import Model
import ProconsulKernel
import ProconsulStore

extension SnapshotRecord {
  static let registration: UInt8 = 0
}

extension SnapshotWriter {
  /// Writes each node, followed by its services and its checks.
  mutating func addRegistrations(of tables: Tables) throws {
    guard tables.scope.isDefaultNamespace else { return try addRegistrationsWithoutNodes(of: tables) }
    for entry in tables.nodes.rows.values {
      let node = RegisterRequest(describing: entry.node.value)
      try add(node)
      for service in tables.services.rows.values(prefix: entry.key.prefix) {
        var request = node
        request.service = service.service.value
        try add(request)
      }
      for check in tables.checks.rows.values(prefix: entry.key.prefix) {
        var request = node
        request.check = check.value
        try add(request)
      }
    }
  }

  private mutating func addRegistrationsWithoutNodes(of tables: Tables) throws {
    for entry in tables.services.rows.values {
      var request = RegisterRequest()
      request.node = entry.nodeName
      request.peerName = entry.service.value.peerName
      request.skipNodeUpdate = true
      request.service = entry.service.value
      request.checks = entry.checks.map(\.value)
      try add(request)
    }
  }
}

extension StateTransaction {
  /// Stores the objects of a registration unchanged, with their own indexes.
  mutating func restore(_ request: RegisterRequest) throws(SnapshotError) {
    if request.node.isEmpty { throw .inconsistent(StateError.incompleteNode.description) }
    var node = request.nodeRow
    node.createIndex = request.createIndex
    node.modifyIndex = request.modifyIndex
    node.partition = scope.partitionOrEmpty
    if !scope.isDefaultNamespace {
      if nodeEntry(node.key) == nil { throw .inconsistent(StateError.missingNode.description) }
    } else if nodeEntry(node.key)?.node.value != node {
      store(node)
    }
    if let service = request.serviceRow {
      if service.id.isEmpty || service.service.isEmpty {
        throw .inconsistent(StateError.incompleteService(node: node.node).description)
      }
      store(service, node: node.key)
    }
    for check in request.checkRows {
      if check.checkID.isEmpty { throw .inconsistent(StateError.checkWithoutID(node: node.node).description) }
      if nodeEntry(check.nodeKey) == nil { throw .inconsistent(StateError.missingNode.description) }
      if !check.serviceID.isEmpty, serviceEntry(check.serviceID, node: check.nodeKey) == nil {
        throw .inconsistent(StateError.unknownService(id: check.serviceID, check: check.checkID).description)
      }
      store(check)
    }
  }
}

extension RegisterRequest {
  /// A registration of only a node.
  init(describing row: Node) {
    self.init()
    id = row.id
    node = row.node
    address = row.address
    datacenter = row.datacenter
    taggedAddresses = row.taggedAddresses
    nodeMeta = row.meta
    locality = row.locality
    peerName = row.peerName
    createIndex = row.createIndex
    modifyIndex = row.modifyIndex
  }
}
