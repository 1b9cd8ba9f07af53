import Model
import ProconsulBaseSubjects
import ProconsulChecks

/// The services and checks of one agent, and their assumed state in the catalog. A value: time is passed in as monotonic
/// nanoseconds.
struct LocalState: Sendable {
  /// By id, including removed ones that are not synced yet.
  private(set) var services: [String: LocalService] = [:]
  private(set) var checks: [String: LocalCheck] = [:]
  var node: LocalNode
  let scope: Scope
  let hasTenancy: Bool
  /// In a non-default namespace, a copy of the node's checks. This state does not sync them.
  private var inheritedNodeChecks: [HealthCheck] = []
  /// The catalog is assumed to have `node`.
  var isNodeInSync = false
  /// At least one full sync has taken place.
  var hasCompared = false
  /// At the last full sync, the catalog had another node with this one's name.
  var isNodeForeign = false
  private(set) var index = LocalIndex()
  private var changes = Changes()
  private var lastRevision: UInt64 = 0

  /// The changes since the last call of `takeChanges`.
  struct Changes: Sendable, Equatable {
    /// Services whose registration or health changed; "" for the checks of the node.
    var services: Set<String> = []
    /// Whether there is something to sync.
    var needsSync = false
  }

  init(node: LocalNode, scope: Scope = .default, hasTenancy: Bool = false) {
    self.hasTenancy = hasTenancy
    self.node = node
    self.scope = scope
  }

  // MARK: Reading

  func service(_ id: String) -> LocalService? {
    guard let entry = services[id], !entry.sync.isDeleted else { return nil }
    return entry
  }

  func check(_ id: String) -> LocalCheck? {
    guard let entry = checks[id], !entry.sync.isDeleted else { return nil }
    return entry
  }

  /// In the byte order of their ids.
  var presentServices: [LocalService] {
    services.values.filter { !$0.sync.isDeleted }.sorted { bytewiseLess($0.service.id, $1.service.id) }
  }

  var presentChecks: [LocalCheck] {
    checks.values.filter { !$0.sync.isDeleted }.sorted { bytewiseLess($0.check.checkID, $1.check.checkID) }
  }

  /// "" for those of the node.
  func checks(of serviceID: String) -> [LocalCheck] {
    index.checks[serviceID].compactMap { check($0) }.sorted { bytewiseLess($0.check.checkID, $1.check.checkID) }
  }

  /// A service with its checks and those of the node.
  func health(of serviceID: String) -> ServiceHealth? {
    guard let entry = service(serviceID) else { return nil }
    return ServiceHealth(service: entry.service, checks: checksAffecting(serviceID))
  }

  func checksAffecting(_ serviceID: String) -> [HealthCheck] {
    let own = serviceID.isEmpty ? [] : checks(of: serviceID)
    return (own + checks(of: "")).map(\.check) + inheritedNodeChecks
  }

  // MARK: Changes

  mutating func inherit(nodeChecks: [HealthCheck]) {
    if nodeChecks != exchange(&inheritedNodeChecks, with: nodeChecks) { changes.services.insert("") }
  }

  /// Returns and resets the changes since the last call.
  mutating func takeChanges() -> Changes {
    defer { changes = Changes() }
    return changes
  }

  mutating func nextRevision() -> UInt64 {
    lastRevision &+= 1
    return lastRevision
  }

  /// The only place where entries change, so that the index stays consistent.
  private mutating func set(service id: String, to entry: LocalService?) {
    let old = services[id]
    services[id] = entry
    index.replace(service: id, old, with: entry)
    if entry?.sync.isSettled == false { changes.needsSync = true }
  }

  private mutating func set(check id: String, to entry: LocalCheck?) {
    let old = checks[id]
    checks[id] = entry
    index.replace(check: id, old, with: entry)
    if entry?.sync.isSettled == false { changes.needsSync = true }
  }

  private mutating func store(_ entry: LocalCheck) {
    let id = entry.check.checkID
    if let old = checks[id], old.check.serviceID != entry.check.serviceID {
      changes.services.insert(old.check.serviceID)
      withService(old.check.serviceID) { $0.hasCededCheck = true }
    }
    set(check: id, to: entry)
    changes.services.insert(entry.check.serviceID)
  }

  private mutating func store(_ entry: LocalService) {
    set(service: entry.service.id, to: entry)
    changes.services.insert(entry.service.id)
  }

  /// Adds or replaces a service. Registering a service again unchanged causes no write.
  ///
  /// - Parameter configuration: its central configuration, unless that is already being watched.
  mutating func put(
    _ service: NodeService, token: String, origin: CheckOrigin, managedProxy: ManagedProxy? = nil,
    configuration: ServiceConfiguration? = nil
  ) {
    var service = service
    service.scope = scope
    let old = services[service.id]
    if let old, old.service.service == service.service, old.service.defaultPort == service.defaultPort {
      service.adoptVirtualAddress(from: old.service)
    }
    var entry = LocalService(service: service, token: token, origin: origin, managedProxy: managedProxy)
    entry.configurationQuery = service.configurationQuery(hasTenancy: hasTenancy)
    if let query = entry.configurationQuery {
      entry.configuration = followedConfiguration(of: service.id, query) ?? configuration ?? old?.configuration
      if let central = entry.configuration { service.merge(central, hasTenancy: hasTenancy) }
    }
    if let old {
      entry.hasCededCheck = old.hasCededCheck
      entry.hasNewTags = old.hasNewTags || old.definedTags != service.tags && old.service.tags != service.tags
      // The same definition again does not override tags that others may have changed.
      if entry.catalogOwnsTags { service.tags = old.service.tags }
    } else {
      entry.hasNewTags = hasCompared
    }
    entry.service = service
    entry.contentHash = ContentHash.of(service)
    entry.sync.isInSync = old.map { $0.sync.isInSync && $0.service == service && $0.token == token } ?? false
    entry.sync.revision = nextRevision()
    store(entry)
  }

  /// Adds or replaces a check. It copies the current name and tags of its service and keeps them until it is registered again,
  /// even if the service changes.
  ///
  /// - Throws: `noSuchService` if its service does not exist.
  mutating func put(
    _ check: HealthCheck, definition: CheckType?, token: String, origin: CheckOrigin
  ) throws(LocalAgentError) {
    var check = check
    check.scope = scope
    if !check.serviceID.isEmpty {
      guard let service = service(check.serviceID) else { throw .noSuchService(id: check.serviceID) }
      check.serviceName = service.service.service
      check.serviceTags = service.service.tags
    }
    var entry = LocalCheck(check: check, definition: definition, token: token, origin: origin)
    let old = checks[check.checkID]
    entry.sync.isInSync = old.map { $0.sync.isInSync && $0.check == check && $0.token == token } ?? false
    if entry.sync.isInSync { entry.outputDue = old?.outputDue }
    entry.sync.revision = nextRevision()
    store(entry)
  }

  /// Removes a service and its checks and returns the ids of the checks. Does nothing if the service does not exist.
  @discardableResult
  mutating func removeService(_ id: String) -> [String] {
    guard var entry = service(id) else { return [] }
    let removed = checks(of: id).map(\.check.checkID)
    for id in removed { removeCheck(id) }
    entry.sync.isDeleted = true
    entry.sync.revision = nextRevision()
    store(entry)
    return removed
  }

  mutating func removeCheck(_ id: String) {
    guard var entry = check(id) else { return }
    entry.sync.isDeleted = true
    entry.sync.revision = nextRevision()
    store(entry)
  }

  /// The effect of a new check result.
  enum CheckChange: Sendable, Equatable {
    case none
    /// Nothing has to be synced now: only the output changed, or a result has confirmed the registered status.
    case deferred
    case changed
  }

  /// Records a check result.
  ///
  /// - Parameter outputDelay: how long to delay the sync of a change of only the output, in nanoseconds; zero: no delay.
  @discardableResult
  mutating func update(
    check id: String, status: CheckStatus, output: String, now: UInt64, outputDelay: UInt64
  ) -> CheckChange {
    let since = status == .critical ? check(id)?.criticalSince ?? now : nil
    let change = set(status: status, output: output, ofCheck: id, now: now, outputDelay: outputDelay)
    guard let entry = check(id), entry.criticalSince != since else { return change }
    withCheck(id) { $0.criticalSince = since }
    return change == .none ? .deferred : change
  }

  private mutating func set(
    status: CheckStatus, output: String, ofCheck id: String, now: UInt64, outputDelay: UInt64
  ) -> CheckChange {
    guard var entry = check(id) else { return .none }
    let sameStatus = entry.check.status == status.rawValue
    if sameStatus, entry.check.output == output { return .none }
    entry.check.status = status.rawValue
    entry.check.output = output
    entry.sync.revision = nextRevision()
    // A check that was never synced is sent with its first registration anyway.
    let waits = sameStatus && outputDelay > 0 && entry.sync.isInSync
    if waits {
      entry.outputDue = entry.outputDue ?? now.addingReportingOverflow(outputDelay).partialValue
    } else {
      entry.outputDue = nil
      entry.sync.isInSync = false
    }
    store(entry)
    return waits ? .deferred : .changed
  }

  /// Clears the outputs of all checks, locally and, with the next full sync, in the catalog.
  mutating func forgetOutputs(now: UInt64) {
    for entry in presentChecks {
      guard let status = CheckStatus(rawValue: entry.check.status) else { continue }
      _ = set(status: status, output: "", ofCheck: entry.check.checkID, now: now, outputDelay: 0)
    }
  }

  /// Marks delayed outputs as ready to sync once their time has come.
  mutating func releaseOutputs(now: UInt64) {
    for var entry in checks.values {
      guard !entry.sync.isDeleted, let due = entry.outputDue, due <= now else { continue }
      entry.outputDue = nil
      entry.sync.isInSync = false
      store(entry)
    }
  }

  /// Sets the port at which a proxy exposes a check, and the resulting definition.
  mutating func expose(check id: String, port: Int, definition: CheckType) {
    guard var entry = check(id) else { return }
    entry.check.exposedPort = port
    entry.definition = definition
    entry.sync.isInSync = false
    entry.sync.revision = nextRevision()
    store(entry)
  }

  /// Services that may have checks to expose, or to stop exposing, since the last call.
  mutating func takeExposureCandidates() -> Set<String> { index.takeExposureCandidates() }

  /// Makes a service a candidate again once a port is free.
  mutating func waitForExposedPort(service id: String) { index.waitForPort(service: id) }

  // MARK: Changes of single entries during a sync (LocalState+Sync)

  mutating func withService(_ id: String, _ body: (inout LocalService) -> Void) {
    guard let old = services[id] else { return }
    var entry = old
    body(&entry)
    guard entry != old else { return }
    if entry.service != old.service {
      entry.contentHash = ContentHash.of(entry.service)
      store(entry)
    } else {
      set(service: id, to: entry)
    }
  }

  mutating func withCheck(_ id: String, _ body: (inout LocalCheck) -> Void) {
    guard var entry = checks[id] else { return }
    body(&entry)
    set(check: id, to: entry)
  }

  mutating func forgetService(_ id: String) { set(service: id, to: nil) }
  mutating func forgetCheck(_ id: String) { set(check: id, to: nil) }

  /// Records an unknown catalog entry as removed locally, so that it is deregistered.
  mutating func markForRemoval(_ row: NodeService) {
    var entry = LocalService(service: row, token: "", origin: .api)
    entry.sync = SyncMark(isInSync: true, isDeleted: true, revision: nextRevision())
    store(entry)
  }

  mutating func markForRemoval(_ row: HealthCheck, token: String = "") {
    var entry = LocalCheck(check: row, definition: nil, token: token, origin: .api)
    entry.sync = SyncMark(isInSync: true, isDeleted: true, revision: nextRevision())
    store(entry)
  }
}
