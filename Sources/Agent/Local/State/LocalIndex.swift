import Model

/// Secondary indexes of services and checks, updated with every entry, so that a change never has to scan all others.
struct LocalIndex: Sendable {
  /// Checks by their service, "" for the node, including removed ones that are not synced yet.
  private(set) var checks = IDGroups<String>()
  /// Entries that are not in sync with the catalog.
  private(set) var unsettledServices: Set<String> = []
  private(set) var unsettledChecks: Set<String> = []
  /// Existing entries by lower-case id.
  private(set) var servicesByFoldedID = IDGroups<String>()
  private(set) var checksByFoldedID = IDGroups<String>()
  private(set) var servicesByPort = IDGroups<Int>()
  /// Proxies that expose checks, by the service of these checks.
  private(set) var exposingProxies = IDGroups<String>()
  private(set) var checksByExposedPort = IDGroups<Int>()
  /// Services whose checks may need a port at their proxy, or no longer need one.
  private(set) var exposureCandidates: Set<String> = []
  /// Services with checks waiting for a free port.
  private var waitingForPort: Set<String> = []

  mutating func replace(service id: String, _ old: LocalService?, with new: LocalService?) {
    unsettledServices.set(id, isMember: new?.sync.isSettled == false)
    let before = old.present
    let after = new.present
    if (before == nil) != (after == nil) {
      servicesByFoldedID.move(id, from: before.map { _ in id.folded }, to: after.map { _ in id.folded })
    }
    for port in before?.portNumbers ?? [] { servicesByPort.move(id, from: port, to: nil) }
    for port in after?.portNumbers ?? [] { servicesByPort.move(id, from: nil, to: port) }
    let exposedBefore = before?.exposedService
    let exposedAfter = after?.exposedService
    guard exposedBefore != exposedAfter else { return }
    exposingProxies.move(id, from: exposedBefore, to: exposedAfter)
    exposureCandidates.formUnion([exposedBefore, exposedAfter].compactMap { $0 })
  }

  mutating func replace(check id: String, _ old: LocalCheck?, with new: LocalCheck?) {
    unsettledChecks.set(id, isMember: new?.sync.isSettled == false)
    checks.move(id, from: old?.check.serviceID, to: new?.check.serviceID)
    let before = old.present
    let after = new.present
    if (before == nil) != (after == nil) {
      checksByFoldedID.move(id, from: before.map { _ in id.folded }, to: after.map { _ in id.folded })
    }
    let portBefore = before?.exposedPort
    let portAfter = after?.exposedPort
    checksByExposedPort.move(id, from: portBefore, to: portAfter)
    if let after, portAfter == nil, !exposingProxies[after.check.serviceID].isEmpty,
      portBefore != nil || before?.check.serviceID != after.check.serviceID || before?.definition != after.definition
    {
      exposureCandidates.insert(after.check.serviceID)
    }
    if portBefore != nil, portBefore != portAfter {
      exposureCandidates.formUnion(waitingForPort)
      waitingForPort = []
    }
  }

  mutating func takeExposureCandidates() -> Set<String> {
    defer { exposureCandidates = [] }
    return exposureCandidates
  }

  /// Makes a service a candidate again once a port becomes free.
  mutating func waitForPort(service id: String) { waitingForPort.insert(id) }
}

/// Ids grouped by a key.
struct IDGroups<Key: Hashable & Sendable>: Sendable {
  private var groups: [Key: Set<String>] = [:]

  var keys: some Collection<Key> { groups.keys }

  subscript(key: Key) -> Set<String> { groups[key] ?? [] }

  /// Moves an id from one group to another; nil for none.
  mutating func move(_ id: String, from old: Key?, to new: Key?) {
    guard old != new else { return }
    if let old {
      groups[old]?.remove(id)
      if groups[old]?.isEmpty == true { groups[old] = nil }
    }
    if let new { groups[new, default: []].insert(id) }
  }
}

extension Set {
  fileprivate mutating func set(_ element: Element, isMember: Bool) {
    if isMember { insert(element) } else { remove(element) }
  }
}

extension LocalService {
  fileprivate var portNumbers: [Int] { service.ports.isEmpty ? [service.port] : service.ports.map(\.port) }

  /// The service whose checks this proxy exposes.
  fileprivate var exposedService: String? {
    guard service.kind == ServiceKind.connectProxy, service.proxy.value.expose.checks else { return nil }
    return service.proxy.value.destinationServiceID
  }
}

extension LocalCheck {
  fileprivate var exposedPort: Int? { check.exposedPort == 0 ? nil : check.exposedPort }
}

extension LocalService? {
  fileprivate var present: LocalService? { flatMap { $0.sync.isDeleted ? nil : $0 } }
}

extension LocalCheck? {
  fileprivate var present: LocalCheck? { flatMap { $0.sync.isDeleted ? nil : $0 } }
}
