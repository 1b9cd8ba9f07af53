import Model
import ProconsulKernel
import ProconsulStore

extension StateTransaction {
  // MARK: Nodes

  /// - Returns: the stored node; nil after a deletion.
  mutating func execute(_ op: TxnNodeOp) throws(OperationError) -> Node? {
    let node = op.node
    let subject = OperationError.Subject.node(node.node.isEmpty ? node.id : node.node)
    guard let verb = CatalogVerb(rawValue: op.verb) else { throw .unknownVerb(.node, op.verb) }
    // A leader that runs Consul removes the nodes of a deleted peering in transactions.
    let isCleanup = verb == .delete && origin == .consul
    if !node.peerName.isEmpty, !isCleanup { return try rejectImported(node.peerName, verb, subject) }
    switch verb {
    case .get:
      guard let row = nodeRow(of: node) else { throw .missing(subject) }
      return row.value
    case .set, .cas:
      if node.node.isEmpty { throw .incompleteNode }
      if verb == .cas, nodeToReplace(by: node)?.value.modifyIndex ?? 0 != node.modifyIndex {
        throw .staleSet(subject)
      }
      do throws(StateError) { try checkIdentity(of: node) } catch { throw .state(error) }
      put(node)
      return nodeEntry(node.key)?.node.value
    case .delete:
      removeNode(node.key)
      return nil
    case .deleteCAS:
      guard let stored = nodeEntry(node.key)?.node.value, stored.modifyIndex == node.modifyIndex else {
        throw .staleDelete(subject)
      }
      removeNode(node.key)
      return nil
    }
  }

  /// The id takes precedence over the name.
  private func nodeRow(of node: Node) -> Row<Node>? {
    node.id.isEmpty
      ? nodeEntry(node.key)?.node : nodeEntry(withIDOf: node)?.node
  }

  /// The node whose index a check-and-set of `node` compares. Consul looks at the name only.
  private func nodeToReplace(by node: Node) -> Row<Node>? {
    let named = nodeEntry(node.key)?.node
    return follows(.nodesComparedByID) ? nodeRow(of: node) ?? named : named
  }

  // MARK: Services

  /// - Returns: the stored service; nil after a deletion.
  mutating func execute(_ op: TxnServiceOp) throws(OperationError) -> NodeService? {
    let service = op.service
    let subject = OperationError.Subject.service(id: service.id, node: op.node)
    guard let verb = CatalogVerb(rawValue: op.verb) else { throw .unknownVerb(.service, op.verb) }
    if !service.peerName.isEmpty { return try rejectImported(service.peerName, verb, subject) }
    let node = NodeKey(op.node)
    let stored = serviceEntry(service.id, node: node)?.service.value
    switch verb {
    case .get:
      guard let stored else { throw .missing(subject) }
      return stored
    case .set, .cas:
      if verb == .cas, stored?.modifyIndex ?? 0 != service.modifyIndex { throw .staleSet(subject) }
      guard nodeEntry(node) != nil else { throw .state(.missingNode) }
      if service.service.isEmpty || service.id.isEmpty { throw .incompleteService }
      put(service, node: node)
      return serviceEntry(service.id, node: node)?.service.value
    case .delete, .deleteCAS:
      if verb == .deleteCAS, stored == nil || stored?.modifyIndex != service.modifyIndex { throw .staleDelete(subject) }
      removeService(service.id, node: node)
      return nil
    }
  }

  // MARK: Checks

  /// - Returns: the stored check; nil after a deletion.
  mutating func execute(_ op: TxnCheckOp) throws(OperationError) -> HealthCheck? {
    let check = op.check
    let subject = OperationError.Subject.check(id: check.checkID, node: check.node)
    guard let verb = CatalogVerb(rawValue: op.verb) else { throw .unknownVerb(.check, op.verb) }
    if !check.peerName.isEmpty { return try rejectImported(check.peerName, verb, subject) }
    let node = check.nodeKey
    let stored = checkRow(check.checkID, node: node)?.value
    switch verb {
    case .get:
      guard let stored else { throw .missing(subject) }
      return stored
    case .set, .cas:
      if verb == .cas, stored?.modifyIndex ?? 0 != check.modifyIndex { throw .staleSet(subject) }
      if check.node.isEmpty || check.checkID.isEmpty { throw .incompleteCheck }
      guard nodeEntry(node) != nil else { throw .state(.missingNode) }
      if !check.serviceID.isEmpty, serviceEntry(check.serviceID, node: node) == nil { throw .missingService }
      put(check)
      return checkRow(check.checkID, node: node)?.value
    case .delete, .deleteCAS:
      if verb == .deleteCAS, stored == nil || stored?.modifyIndex != check.modifyIndex { throw .staleDelete(subject) }
      removeCheck(check.checkID, node: node)
      return nil
    }
  }

  /// Transactions do not apply to imported objects: they are neither found nor removed, and cannot be written.
  private func rejectImported<Row>(
    _ peer: String, _ verb: CatalogVerb, _ subject: OperationError.Subject
  ) throws(OperationError) -> Row? {
    switch verb {
    case .get: throw .missing(subject)
    case .set, .cas: throw .state(.importedRow(peer: peer))
    case .deleteCAS: throw .staleDelete(subject)
    case .delete: return nil
    }
  }
}
