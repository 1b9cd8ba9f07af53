import Model
import ProconsulStore

extension StateTransaction {
  func checkRow(_ id: String, node: NodeKey) -> Row<HealthCheck>? { tables.checks[node.bytes(of: id)] }

  /// Stores a check unless it is unchanged. Its node, and its service if it has one, must exist.
  mutating func put(_ check: HealthCheck) {
    if check.serviceID.isEmpty, !scope.isDefaultNamespace { return within(scope.defaultNamespace) { $0.put(check) } }
    var check = check
    let node = check.nodeKey
    if check.status.isEmpty { check.status = CheckStatus.critical.rawValue }
    if check.status == CheckStatus.critical.rawValue {
      destroySessions(ofCheck: check.checkID, node: node)
      destroySessionsInNamespaces(of: check)
    }
    update(check)
  }

  /// Stores a check without affecting sessions.
  mutating func update(_ check: HealthCheck) {
    var check = check
    let node = check.nodeKey
    if let service = serviceEntry(check.serviceID, node: node)?.service.value {
      check.serviceName = service.service
      check.serviceTags = service.tags
    }
    check.scope = scope
    let old = checkRow(check.checkID, node: node)?.value
    noteStatus(of: check, before: old?.status)
    if let old {
      check.createIndex = old.createIndex
      check.modifyIndex = old.modifyIndex
      if check == old { return }
    } else {
      check.createIndex = index
    }
    check.modifyIndex = index
    store(check)
  }

  /// Stores a check unchanged, with its own indexes.
  mutating func store(_ check: HealthCheck) {
    let row = Row(check)
    let old = tables.checks.put(row, owner: owner)
    report(.check(old: old, new: row))
    if let old, !old.value.serviceID.isSameName(as: check.serviceID) {
      detach(old.value)
      checkChanged(old.value)
    }
    attach(row)
    shareChangeOfNodeCheck(from: old, to: row)
    if let old, old.value.status != check.status {
      notifyWatchers(of: .checkStatus(old.value.status.folded, peer: check.peerName.folded))
    }
    checkChanged(check)
  }

  mutating func removeCheck(_ id: String, node: NodeKey) {
    guard let row = tables.checks.remove(node.bytes(of: id), owner: owner) else { return }
    report(.check(old: row, new: nil))
    let removed = row.value
    detach(removed)
    forgetFailureTime(of: removed)
    checkChanged(removed)
    if removed.serviceID.isEmpty { bumpIndex(IndexName.services, of: node.peer) }
    shareChangeOfNodeCheck(from: row, to: nil)
    destroySessions(ofCheck: id, node: node)
    destroySessionsInNamespaces(of: removed)
  }

  /// The health of an instance in any namespace includes the checks of its node.
  private mutating func shareChangeOfNodeCheck(from old: Row<HealthCheck>?, to new: Row<HealthCheck>?) {
    guard tables.hasNamespaces else { return }
    let old = old.flatMap { $0.value.serviceID.isEmpty ? $0 : nil }
    let new = new.flatMap { $0.value.serviceID.isEmpty ? $0 : nil }
    guard let check = (new ?? old)?.value else { return }
    share(.check(old: old, new: new), of: check.nodeKey) { $0.checkChanged(check) }
  }

  private mutating func checkChanged(_ check: HealthCheck) {
    let node = check.nodeKey
    bumpIndex(IndexName.checks, of: node.peer)
    notifyWatchers(of: .checks(peer: node.peer))
    notifyWatchers(of: .nodeChecks(node))
    notifyWatchers(of: .checkStatus(check.status.folded, peer: node.peer))
    if check.serviceID.isEmpty {
      servicesChanged(of: node)
    } else if let entry = serviceEntry(check.serviceID, node: node) {
      healthChanged(entry)
    }
  }

  // MARK: Checks with their owners

  private mutating func attach(_ row: Row<HealthCheck>) {
    replaceChecks(row.value) { $0.with(row) }
  }

  private mutating func detach(_ check: HealthCheck) {
    replaceChecks(check) { $0.without(check.checkID) }
  }

  /// Updates the list of checks in the entry of the check's service, or of its node.
  private mutating func replaceChecks(_ check: HealthCheck, _ change: ([Row<HealthCheck>]) -> [Row<HealthCheck>]) {
    if check.serviceID.isEmpty {
      guard let entry = nodeEntry(check.nodeKey) else { return }
      tables.nodes.put(NodeEntry(name: entry.name, node: entry.node, checks: change(entry.checks)), owner: owner)
    } else if let entry = serviceEntry(check.serviceID, node: check.nodeKey) {
      let changed = ServiceEntry(nodeName: entry.nodeName, service: entry.service, checks: change(entry.checks))
      tables.services.put(changed, owner: owner)
    }
  }
}
