package import Logging
package import Model
package import ProconsulChecks
import ProconsulSystem
import Synchronization

extension LocalAgent {
  /// Throws what `load` would throw for invalid definitions. Reads the data directory, but changes nothing.
  package static func validate(
    services: [ServiceDefinition], checks: [CheckDefinition], _ settings: LocalAgentSettings,
    scripts: CheckEnvironment.Scripts, logger: Logger
  ) throws(LocalAgentError) {
    let (services, checks) = byNamespace(services, checks, in: settings.scope)
    var taken: Set<Int> = []
    for scope in Set(services.keys).union(checks.keys).sorted() {
      var own = settings
      if scope != settings.scope {
        own.dataDirectory = settings.dataDirectory.map { "\($0)/\(namespacesFolder)/\(scope.namespace)" }
      }
      let configured = try ConfiguredRegistrations(
        services: services[scope] ?? [], checks: checks[scope] ?? [], own, scripts: scripts, taken: taken,
        logger: logger)
      taken.formUnion(configured.ports)
    }
  }

  /// Node checks belong to the default namespace.
  private static func byNamespace(
    _ services: [ServiceDefinition], _ checks: [CheckDefinition], in scope: Scope
  ) -> ([Scope: [ServiceDefinition]], [Scope: [CheckDefinition]]) {
    (
      Dictionary(grouping: services) { scope.with(namespace: $0.scope.namespace) },
      Dictionary(grouping: checks) { $0.serviceID.isEmpty ? scope : scope.with(namespace: $0.scope.namespace) }
    )
  }

  private var scripts: CheckEnvironment.Scripts { checkEnvironment?.scripts ?? .disabled }

  /// Registers the services and checks of configuration files and of the data directory, and removes all others. Existing
  /// checks keep their status. If a file and the API define the same id, the file wins and the persisted registration is
  /// deleted. Called at startup and on reload; must not be called on an event loop.
  ///
  /// - Throws: if a definition is invalid; nothing was changed then.
  package func load(services: [ServiceDefinition], checks: [CheckDefinition]) throws(LocalAgentError) {
    guard settings.hasTenancy else {
      // With `auto_config`, the files were validated before the servers had sent their settings.
      if let named = (services.map(\.scope) + checks.map(\.scope)).first(where: { !$0.isDefault }) {
        throw .definition(what: "namespace \"\(named)\"", reason: "a namespace needs tenancy.enabled")
      }
      return try loadOwn(services: services, checks: checks)
    }
    try Self.validate(services: services, checks: checks, settings, scripts: scripts, logger: logger)
    let (services, checks) = Self.byNamespace(services, checks, in: scope)
    pauseSync()
    defer { resumeSync() }
    for scope in Set(inAllNamespaces.map(\.scope) + services.keys + checks.keys + (try storedScopes())).sorted() {
      try registering(in: scope).loadOwn(services: services[scope] ?? [], checks: checks[scope] ?? [])
    }
  }

  /// The namespaces that have a service in the data directory.
  private func storedScopes() throws(LocalAgentError) -> [Scope] {
    guard let folder = settings.dataDirectory.map({ "\($0)/\(Self.namespacesFolder)" }) else { return [] }
    do throws(SystemError) {
      var names: [String] = []
      for name in try AtomicFile.names(in: folder, of: .directory)
      where try !AtomicFile.names(in: "\(folder)/\(name)/services").isEmpty {
        names.append(name)
      }
      return names.map(scope.with(namespace:)).filter { $0.nameProblem == nil }
    } catch {
      throw .definition(what: "stored registrations", reason: error.description)
    }
  }

  private func loadOwn(services: [ServiceDefinition], checks: [CheckDefinition]) throws(LocalAgentError) {
    pauseSync()
    defer { resumeSync() }
    let result: Result<Void, LocalAgentError> = namespaces.operations.withLock { _ in
      do throws(LocalAgentError) {
        let configured = try ConfiguredRegistrations(
          services: services, checks: checks, settings, scripts: scripts, taken: portsOfOtherNamespaces, logger: logger)
        for warning in configured.services.flatMap(\.warnings) { logger.warning("\(warning)") }
        try inheritingStatuses { () throws(LocalAgentError) in
          var plan = LoadPlan(agent: self)
          for registration in configured.services { try plan.add(registration) }
          for registration in configured.checks { try plan.add(registration) }
          if let disk { try plan.addStored(disk.store) }
          try replaceAll(with: plan)
        }
        updateExposedChecks()
        loadNamespace()
        return .success(())
      } catch {
        return .failure(error)
      }
    }
    try result.get()
    retryDenied()
  }

  private func replaceAll(with plan: LoadPlan) throws(LocalAgentError) {
    let stored = storedConfigurations(of: plan.services)
    let stopped = try change { (core) throws(LocalAgentError) in
      for entry in core.state.presentServices { core.state.removeService(entry.service.id) }
      for entry in core.state.presentChecks { core.state.removeCheck(entry.check.checkID) }
      let stopped = Array(core.runners.values)
      core.runners = [:]
      core.statuses.awaited = [:]
      for var service in plan.services {
        let id = service.service.id
        service.configuration = core.state.services[id]?.configuration ?? stored[id]
        _ = try core.add(service)
      }
      for check in plan.checks { _ = try core.add(check) }
      return stopped
    }
    for runner in stopped { runner.stop() }
    begin(plan.services.flatMap(\.checks) + plan.checks)
  }
}

/// The registrations after loading: everything is prepared before anything changes.
private struct LoadPlan {
  private let agent: LocalAgent
  private var latestServices = LatestByID<ServiceAddition>()
  private var latestChecks = LatestByID<CheckAddition>()
  /// The resulting state, to check that services exist.
  private var preview: LocalState
  private var checkIDs: Set<String> = []

  init(agent: LocalAgent) {
    self.agent = agent
    preview = LocalState(node: agent.settings.node)
  }

  var services: [ServiceAddition] { latestServices.elements }
  var checks: [CheckAddition] { latestChecks.elements }

  mutating func add(_ registration: ServiceRegistration) throws(LocalAgentError) {
    do throws(LocalAgentError) {
      put(try agent.addition(registration, token: "", origin: .configurationFile))
      guard let sidecar = registration.sidecar else { return }
      put(try agent.addition(sidecar, token: "", origin: .configurationFile))
    } catch {
      throw .definition(what: "service \"\(registration.service.service)\"", reason: error.description)
    }
  }

  mutating func add(_ registration: CheckRegistration) throws(LocalAgentError) {
    do throws(LocalAgentError) {
      put(try agent.addition(registration, token: "", origin: .configurationFile))
    } catch {
      throw .definition(what: "check \"\(registration.check.name)\"", reason: error.description)
    }
  }

  private mutating func put(_ addition: ServiceAddition) {
    latestServices.put(addition, id: addition.service.id)
    preview.put(addition.service, token: addition.token, origin: addition.origin, managedProxy: addition.managedProxy)
    checkIDs.formUnion(addition.checks.map(\.check.checkID))
  }

  private mutating func put(_ addition: CheckAddition) {
    latestChecks.put(addition, id: addition.check.checkID)
    checkIDs.insert(addition.check.checkID)
  }

  /// Adds the persisted registrations. Deletes those that a file defines, and those that are no longer valid.
  mutating func addStored(_ store: RegistrationStore) throws(LocalAgentError) {
    let (services, checks): ([PersistedService], [PersistedCheck])
    do throws(SystemError) {
      services = try store.loadServices()
      checks = try store.loadChecks()
    } catch {
      throw .definition(what: "stored registrations", reason: error.description)
    }
    for record in services {
      let id = record.service.id
      guard record.source == PersistedService.fromAPI || record.source.isEmpty, preview.service(id) == nil else {
        discard(store, .services, id: id)
        continue
      }
      put(
        ServiceAddition(
          service: record.service, token: record.token, origin: .api, managedProxy: record.managedProxy?.value,
          checks: []))
    }
    // The file of a service that a configured check refers to may have turned out to be unusable.
    for check in self.checks.map(\.check) where !check.serviceID.isEmpty && preview.service(check.serviceID) == nil {
      throw .definition(
        what: "check \"\(check.name)\"", reason: LocalAgentError.noSuchService(id: check.serviceID).description)
    }
    for record in checks { addStored(record, store) }
  }

  private mutating func addStored(_ record: PersistedCheck, _ store: RegistrationStore) {
    let id = record.check.checkID
    guard !checkIDs.contains(id), record.check.serviceID.isEmpty || preview.service(record.check.serviceID) != nil
    else { return discard(store, .checks, id: id) }
    var check = record.check
    check.node = agent.nodeName
    check.output = ""
    check.status = statusUntilFirstResult(of: record).rawValue
    guard let definition = record.definition else {
      return put(CheckAddition(check: check, definition: nil, token: record.token, origin: .api))
    }
    do {
      let registration = CheckRegistration(check: check, definition: definition, token: record.token)
      put(try agent.addition(registration, token: record.token, origin: .api))
    } catch {
      agent.logger.warning("cannot run stored check", metadata: ["check": "\(id)", "reason": "\(error)"])
    }
  }

  /// Without a recent status, a check starts as critical. Only a managed proxy, which keeps running while the agent restarts,
  /// starts with the status in its definition.
  private func statusUntilFirstResult(of record: PersistedCheck) -> CheckStatus {
    guard let sidecar = preview.service(record.check.serviceID)?.service,
      case let parentID = sidecar.proxy.value.destinationServiceID,
      sidecar.id == SidecarRegistration.sidecarID(of: parentID), preview.service(parentID)?.managedProxy != nil
    else { return .critical }
    return record.definition.flatMap { CheckStatus(rawValue: $0.status) } ?? .critical
  }

  private func discard(_ store: RegistrationStore, _ kind: RegistrationStore.Kind, id: String) {
    agent.logger.debug("stored registration is replaced by a configuration file", metadata: ["id": "\(id)"])
    do {
      try store.remove(kind, id: id)
    } catch {
      agent.logger.warning("cannot delete stored registration", metadata: ["error": "\(error)"])
    }
  }
}

/// Elements in insertion order. Of several with the same id, the last one wins.
private struct LatestByID<Element> {
  private var all: [Element?] = []
  private var places: [String: Int] = [:]

  var elements: [Element] { all.compactMap { $0 } }

  mutating func put(_ element: Element, id: String) {
    if let place = places.updateValue(all.count, forKey: id) { all[place] = nil }
    all.append(element)
  }
}
