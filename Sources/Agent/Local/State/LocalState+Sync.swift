import Model
import ProconsulBaseSubjects

/// A write that syncs one change to the catalog.
enum SyncAction: Sendable, Equatable {
  case updateNode
  /// Includes the checks of the service that are missing in the catalog and have the same token.
  case registerService(id: String, checks: [String])
  case registerCheck(id: String)
  /// Includes the checks of the service.
  case deregisterService(id: String, hasCededCheck: Bool = false)
  case deregisterCheck(id: String)
}

/// Entries that are synced together: a service with its checks, or a check of the node.
enum SyncSubject: Sendable, Hashable {
  case service(id: String)
  case check(id: String)

  /// The subject of a change of `check`.
  init(_ check: HealthCheck) {
    self = check.serviceID.isEmpty ? .check(id: check.checkID) : .service(id: check.serviceID)
  }
}

/// The agent's node in the catalog.
struct CatalogView: Sendable, Equatable {
  /// Nil if the node is not in the catalog.
  var node: Node?
  var services: [NodeService] = []
  var checks: [HealthCheck] = []
}

extension LocalState {
  /// The service of the servers themselves. Its catalog entries are managed by the leader.
  static let serversService = "consul"

  /// Compares all entries with the catalog: marks which are in sync, adopts the fields that the catalog decides, and marks
  /// entries for removal that this agent never registered.
  ///
  /// - Parameter adoptsVirtualAddresses: whether services adopt their virtual IPs now.
  mutating func reconcile(with catalog: CatalogView, adoptsVirtualAddresses: Bool) {
    hasCompared = true
    isNodeInSync = catalog.node.map { node.agrees(with: $0) } ?? false
    isNodeForeign = catalog.node.map { !$0.id.isEmpty && !$0.id.isSameName(as: node.id) } ?? false
    reconcileServices(catalog.services, adoptsVirtualAddresses: adoptsVirtualAddresses)
    reconcileChecks(catalog.checks)
  }

  private mutating func reconcileServices(_ rows: [NodeService], adoptsVirtualAddresses: Bool) {
    let known = Set(rows.map(\.id))
    for (id, entry) in services where !known.contains(id) {
      if entry.sync.isDeleted { forgetService(id) } else { withService(id) { $0.sync.isInSync = false } }
    }
    for row in rows where row.id != Self.serversService || services[row.id] != nil {
      guard let entry = services[row.id] else {
        markForRemoval(row)
        continue
      }
      if entry.sync.isDeleted { continue }
      withService(row.id) { entry in
        entry.adoptTags(from: row)
        if adoptsVirtualAddresses { entry.service.adoptVirtualAddress(from: row) }
        entry.sync.isInSync = entry.service.agrees(with: row)
        if entry.sync.isInSync { entry.hasNewTags = false }
      }
    }
  }

  private mutating func reconcileChecks(_ rows: [HealthCheck]) {
    let known = Set(rows.map(\.checkID))
    for (id, entry) in checks where !known.contains(id) {
      if entry.sync.isDeleted { forgetCheck(id) } else { withCheck(id) { $0.sync.isInSync = false } }
    }
    for row in rows where !row.belongsToServers || checks[row.checkID] != nil {
      guard let entry = checks[row.checkID] else {
        markForRemoval(row)
        continue
      }
      if entry.sync.isDeleted {
        // The catalog may have it as the check of another service, whose removal would not remove it.
        if entry.check.serviceID != row.serviceID { markForRemoval(row, token: entry.token) }
        continue
      }
      if entry.check.serviceID != row.serviceID { withService(row.serviceID) { $0.hasCededCheck = true } }
      let owner = service(entry.check.serviceID)?.service
      withCheck(row.checkID) { entry in
        entry.sync.isInSync = entry.check.agrees(with: row, of: owner, outputWaits: entry.outputDue != nil)
      }
    }
  }

  /// Adopts the fields that the catalog decides for services that it already has, and compares nothing else.
  mutating func adoptCatalogFields(of rows: [NodeService]) {
    for row in rows where service(row.id) != nil {
      withService(row.id) { entry in
        entry.adoptTags(from: row)
        entry.service.adoptVirtualAddress(from: row)
      }
    }
  }

  /// The pending writes: the node, services, then single checks. Earlier changes come first.
  func pendingActions() -> [SyncAction] {
    (isNodeInSync ? [] : [.updateNode]) + actions(services: index.unsettledServices, checks: index.unsettledChecks)
  }

  /// The pending writes for `subjects` only, in the same order.
  func pendingActions(of subjects: [SyncSubject]) -> [SyncAction] {
    let (services, checks) = ids(of: subjects)
    return actions(
      services: services.filter { index.unsettledServices.contains($0) },
      checks: checks.filter { index.unsettledChecks.contains($0) })
  }

  private func ids(of subjects: [SyncSubject]) -> (services: Set<String>, checks: Set<String>) {
    var services: Set<String> = []
    var checks: Set<String> = []
    for subject in subjects {
      switch subject {
      case .service(let id):
        services.insert(id)
        checks.formUnion(index.checks[id])
      case .check(let id): checks.insert(id)
      }
    }
    return (services, checks)
  }

  /// - Parameters:
  ///   - changedServices: ids of services that are not in sync; `changedChecks` likewise.
  private func actions(services changedServices: Set<String>, checks changedChecks: Set<String>) -> [SyncAction] {
    var actions: [SyncAction] = []
    var covered: Set<String> = []
    for id in Self.byAge(changedServices, { services[$0]?.sync.revision }) {
      guard let entry = services[id] else { continue }
      if entry.sync.isDeleted {
        actions.append(.deregisterService(id: id, hasCededCheck: entry.hasCededCheck))
        continue
      }
      let along = checks(of: id).filter { !$0.sync.isInSync && $0.token == entry.token }.map(\.check.checkID)
      covered.formUnion(along)
      actions.append(.registerService(id: id, checks: along))
    }
    for id in Self.byAge(changedChecks.subtracting(covered), { checks[$0]?.sync.revision }) {
      guard let entry = checks[id] else { continue }
      if !entry.sync.isDeleted {
        actions.append(.registerCheck(id: id))
      } else if services[entry.check.serviceID]?.sync.isDeleted != true {
        actions.append(.deregisterCheck(id: id))
      }
    }
    return actions
  }

  /// Orders ids by the revision of their last change.
  private static func byAge(_ ids: Set<String>, _ revision: (String) -> UInt64?) -> [String] {
    ids.map { (id: $0, revision: revision($0) ?? 0) }.sorted { $0.revision < $1.revision }.map(\.id)
  }

  /// Whether a pending change depends on the catalog: a service whose tags others may have changed, or the health of a
  /// mesh-native service whose virtual IP is not known yet. Such an application reads its virtual IP from its agent, which has
  /// it by the time of the first check result; proxies get theirs from the servers and can wait for the next full sync.
  ///
  /// - Parameter subjects: The entries to consider; nil for all.
  func needsCatalog(for subjects: [SyncSubject]? = nil) -> Bool {
    let (services, checks) = subjects.map { ids(of: $0) } ?? (index.unsettledServices, index.unsettledChecks)
    return services.contains { id in service(id).map { !$0.sync.isSettled && $0.catalogOwnsTags } ?? false }
      || checks.contains { id in
        guard let check = check(id), !check.sync.isInSync, let owner = service(check.check.serviceID) else {
          return false
        }
        return owner.sync.isSettled && owner.service.connect.value.native
          && owner.service.taggedAddresses[NodeService.virtualAddressTag] == nil
      }
  }

  /// The revisions of all entries of `action`, to be passed to `completed`. No entry has two writes in flight at the same time.
  func revisions(of action: SyncAction) -> [String: UInt64] {
    switch action {
    case .updateNode: [:]
    case .registerService(let id, let checks): revisions(ofService: id, checks: checks)
    // A late write of one of its checks would register the service again.
    case .deregisterService(let id, _): revisions(ofService: id, checks: index.checks[id])
    case .registerCheck(let id), .deregisterCheck(let id): ["check:\(id)": checks[id]?.sync.revision ?? 0]
    }
  }

  private func revisions(ofService id: String, checks: some Collection<String>) -> [String: UInt64] {
    var revisions = ["service:\(id)": services[id]?.sync.revision ?? 0]
    for check in checks { revisions["check:\(check)"] = self.checks[check]?.sync.revision ?? 0 }
    return revisions
  }

  /// Records that `action` is being sent. An entry that is being removed counts as missing in the catalog from then on, so that
  /// it is synced again if it is re-registered before the response.
  mutating func began(_ action: SyncAction) {
    switch action {
    case .deregisterService(let id, _):
      withService(id) { $0.sync.isInSync = false }
      for checkID in index.checks[id] { withCheck(checkID) { $0.sync.isInSync = false } }
    case .deregisterCheck(let id): withCheck(id) { $0.sync.isInSync = false }
    case .updateNode, .registerService, .registerCheck: break
    }
  }

  /// Records that the catalog executed `action`, or denied it; the next full sync retries denied writes. Entries that
  /// changed in the meantime stay pending.
  ///
  /// - Parameter accepted: Whether the catalog carried it out. New tags stay new until then.
  mutating func completed(_ action: SyncAction, revisions: [String: UInt64], accepted: Bool = true) {
    func isUnchanged(service id: String) -> Bool { services[id]?.sync.revision == revisions["service:\(id)"] }
    func isUnchanged(check id: String) -> Bool { checks[id]?.sync.revision == revisions["check:\(id)"] }
    switch action {
    case .updateNode: isNodeInSync = true
    case .registerService(let id, let checkIDs):
      if isUnchanged(service: id) {
        withService(id) { entry in
          entry.sync.isInSync = true
          if accepted { entry.hasNewTags = false }
        }
      }
      for id in checkIDs where isUnchanged(check: id) { settleCheck(id) }
    case .registerCheck(let id):
      if isUnchanged(check: id) { settleCheck(id) }
    case .deregisterService(let id, _):
      guard let entry = services[id] else { return }
      if isUnchanged(service: id), entry.sync.isDeleted {
        forgetService(id)
      } else {
        withService(id) { $0.sync.isInSync = false }
      }
      // The catalog dropped the checks along with their service.
      for checkID in index.checks[id] {
        if check(checkID) == nil { forgetCheck(checkID) } else { withCheck(checkID) { $0.sync.isInSync = false } }
      }
      for other in index.servicesByFoldedID[id.folded] where other != id { noteRemoval(ofService: other) }
    case .deregisterCheck(let id):
      guard let entry = checks[id] else { return }
      if isUnchanged(check: id), entry.sync.isDeleted {
        forgetCheck(id)
      } else {
        withCheck(id) { $0.sync.isInSync = false }
      }
      for other in index.checksByFoldedID[id.folded] where other != id { noteRemoval(ofCheck: other) }
    }
  }

  // The catalog ignores the case of IDs, so removing `Web` also removes `web`. The new revision outdates a write in flight.

  private mutating func noteRemoval(ofService id: String) {
    let mark = SyncMark(isInSync: false, isDeleted: false, revision: nextRevision())
    withService(id) { $0.sync = mark }
    for checkID in index.checks[id] where check(checkID) != nil { noteRemoval(ofCheck: checkID) }
  }

  private mutating func noteRemoval(ofCheck id: String) {
    let mark = SyncMark(isInSync: false, isDeleted: false, revision: nextRevision())
    withCheck(id) { $0.sync = mark }
  }

  private mutating func settleCheck(_ id: String) {
    withCheck(id) { entry in
      entry.sync.isInSync = true
      entry.outputDue = nil
    }
  }
}

extension LocalService {
  fileprivate mutating func adoptTags(from row: NodeService) {
    if catalogOwnsTags { service.tags = row.tags }
  }
}

extension LocalNode {
  /// Whether the catalog's entry matches the node.
  func agrees(with row: Node) -> Bool {
    row.id == id && row.address == address && row.taggedAddresses == taggedAddresses && row.meta == meta
      && row.locality == locality
  }
}

extension NodeService {
  mutating func adoptVirtualAddress(from row: NodeService) {
    if let address = row.taggedAddresses[Self.virtualAddressTag] {
      taggedAddresses[Self.virtualAddressTag] = address
    }
  }
}

extension HealthCheck {

  /// Whether the catalog's entry matches the check.
  ///
  /// - Parameters:
  ///   - service: the service of the check. The servers store its current name and tags with the check, the agent those from
  ///     when the check was registered.
  ///   - outputWaits: the output may differ for now.
  func agrees(with row: HealthCheck, of service: NodeService? = nil, outputWaits: Bool) -> Bool {
    var own = self
    var other = row
    if outputWaits { own.output = other.output }
    if let service, row.serviceName == service.service, row.serviceTags == service.tags {
      own.serviceName = row.serviceName
      own.serviceTags = row.serviceTags
    }
    for path in [\HealthCheck.createIndex, \HealthCheck.modifyIndex] {
      own[keyPath: path] = 0
      other[keyPath: path] = 0
    }
    own.peerName = ""
    other.peerName = ""
    return own == other
  }
}
