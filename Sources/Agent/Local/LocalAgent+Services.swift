import Logging
package import Model
package import NIOCore
import ProconsulBaseSubjects
import ProconsulChecks
import Synchronization

extension LocalAgent {
  /// Validates a definition from the API and fills in defaults, without registering it: see `permissions(for:)` for the
  /// permissions it needs, and `register`.
  ///
  /// - Throws: if the definition is invalid.
  package func registration(_ definition: ServiceDefinition) throws(LocalAgentError) -> ServiceRegistration {
    let registration = try ServiceRegistration(definition, node: nodeName, isDualStack: settings.isDualStack)
    if registration.managedProxy != nil, !settings.allowsManagedProxiesOverAPI { throw .managedProxyRefused }
    return registration
  }

  /// Registers a service with its checks and its sidecar. Existing checks keep their status, including those that
  /// `registration` does not name.
  ///
  /// - Parameters:
  ///   - token: the token of the request, for registrations that carry none.
  ///   - replacesChecks: removes the checks that `registration` does not name.
  ///   - completion: runs on `loop` once the registration is persisted. When only the sidecar fails, the service itself stays
  ///     registered.
  package func register(
    _ registration: ServiceRegistration, token: String, replacesChecks: Bool, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    for warning in registration.warnings { logger.warning("\(warning)") }
    confirmNamespaceBriefly(token: registration.token.isEmpty ? token : registration.token, on: loop) { [self] in
      configureAndAdd(registration, token: token, replacesChecks: replacesChecks, on: loop, completion)
    }
  }

  private func configureAndAdd(
    _ registration: ServiceRegistration, token: String, replacesChecks: Bool, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    // A proxy has no sidecar of its own.
    let proxy = registration.sidecar?.service ?? registration.service
    let own = registration.sidecar?.token ?? registration.token
    configuration(of: proxy, token: own.isEmpty ? token : own, on: loop) { [self] configuration in
      let id = registration.service.id
      let isNew = !scope.isDefaultNamespace && service(id) == nil
      perform(on: loop, scope.isDefaultNamespace ? completion : unlessRefused(id, isNew: isNew, on: loop, completion)) {
        [self] () throws(LocalAgentError) in
        try add(registration, token: token, replacesChecks: replacesChecks, configuration)
      }
    }
  }

  /// Reports to the client if the namespace does not exist or is over its quota. In that case, a new service is not
  /// kept.
  private func unlessRefused(
    _ id: String, isNew: Bool, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) -> @Sendable (Result<Void, LocalAgentError>) -> Void {
    { [self] result in
      let refusal = core.withLock { core in
        [id, SidecarRegistration.sidecarID(of: id)].compactMap { core.state.service($0)?.refusal }.first
      }
      guard case .success = result, let refusal else { return completion(result) }
      guard isNew else { return completion(.failure(.refusedByNamespace(refusal))) }
      deregisterService(id, on: loop) { _ in completion(.failure(.refusedByNamespace(refusal))) }
    }
  }

  /// Removes a service with its checks and its sidecar.
  ///
  /// - Parameter completion: runs on `loop`; fails with `unknownService` if the service does not exist.
  package func deregisterService(
    _ id: String, on loop: any EventLoop, _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    perform(on: loop, completion) { [self] () throws(LocalAgentError) in
      guard service(id) != nil else { throw .unknownService(id: id) }
      return try removeWithSidecar(service: id)
    }
  }

  // MARK: Steps of operations

  func removeWithSidecar(service id: String) throws(LocalAgentError) -> [SyncSubject] {
    try remove(service: id)
    let sidecar = SidecarRegistration.sidecarID(of: id)
    if service(sidecar)?.locallyRegisteredAsSidecar == true { try remove(service: sidecar) }
    updateExposedChecks()
    return [.service(id: id), .service(id: sidecar)]
  }

  private func add(
    _ registration: ServiceRegistration, token: String, replacesChecks: Bool, _ configuration: ServiceConfiguration?
  ) throws(LocalAgentError) -> [SyncSubject] {
    var addition = try addition(registration, token: token, origin: .api)
    if registration.sidecar == nil { addition.configuration = configuration }
    try add(addition, replacesChecks: replacesChecks)
    var added = [SyncSubject.service(id: addition.service.id)]
    if var sidecar = registration.sidecar {
      if sidecar.needsPort {
        let taken = portsOfOtherNamespaces
        let port = core.withLock { settings.sidecarPort(for: sidecar.service.id, in: $0.state, taken: taken) }
        sidecar.listen(on: try port.get())
      }
      var addition = try self.addition(sidecar, token: token, origin: .api)
      addition.configuration = configuration
      try add(addition, replacesChecks: replacesChecks)
      added.append(.service(id: addition.service.id))
    }
    updateExposedChecks()
    return added
  }

  func addition(
    _ registration: ServiceRegistration, token: String, origin: CheckOrigin
  ) throws(LocalAgentError) -> ServiceAddition {
    ServiceAddition(
      service: registration.service, token: registration.token.isEmpty ? token : registration.token, origin: origin,
      managedProxy: registration.managedProxy,
      checks: try additions(registration.checks, token: token, origin: origin))
  }

  func addition(
    _ sidecar: SidecarRegistration, token: String, origin: CheckOrigin
  ) throws(LocalAgentError) -> ServiceAddition {
    ServiceAddition(
      service: sidecar.service, token: sidecar.token.isEmpty ? token : sidecar.token, origin: origin, managedProxy: nil,
      checks: try additions(sidecar.checks, token: token, origin: origin))
  }

  private func additions(
    _ registrations: [CheckRegistration], token: String, origin: CheckOrigin
  ) throws(LocalAgentError) -> [CheckAddition] {
    var additions: [CheckAddition] = []
    for registration in registrations {
      additions.append(try addition(registration, token: token, origin: origin))
    }
    return additions
  }

  /// Persists a service and adds it to the state.
  private func add(_ addition: ServiceAddition, replacesChecks: Bool) throws(LocalAgentError) {
    let id = addition.service.id
    let kept = Set(addition.checks.map(\.check.checkID))
    let present = core.withLock { $0.state.checks(of: id).map(\.check.checkID) }
    let dropped = replacesChecks ? present.filter { !kept.contains($0) } : []
    try keep(addition)
    for id in dropped { try forget(check: id) }
    let replaced = try change { (core) throws(LocalAgentError) in
      var replaced = try core.add(addition)
      for id in dropped { if let runner = core.removeCheck(id) { replaced.append(runner) } }
      return replaced
    }
    for runner in replaced { runner.stop() }
    begin(addition.checks)
  }

  /// Starts the runners of checks that were added.
  func begin(_ checks: [CheckAddition]) {
    for check in checks {
      check.runner?.start()
      scheduleDeadline(ofCheck: check.check.checkID)
    }
    if checks.contains(where: { $0.definition?.isRunByAgent == true }) { saveStatusesSoon() }
  }

  func scheduleDeadline(ofCheck id: String) {
    let minimum = settings.criticalServiceMinimum
    if let deadline = core.withLock({ $0.state.deadline(ofCheck: id, minimum: minimum) }) { wake(by: deadline) }
  }

  func remove(service id: String) throws(LocalAgentError) {
    let checks = core.withLock { $0.state.checks(of: id).map(\.check.checkID) }
    try forget(service: id)
    for check in checks { try forget(check: check) }
    let stopped = try change { (core) throws(LocalAgentError) in core.removeService(id) }
    for runner in stopped { runner.stop() }
  }
}

extension LocalAgentSettings {
  /// The port for a sidecar without one: its current port, or the lowest in the range that no service uses.
  func sidecarPort(for id: String, in state: LocalState, taken: Set<Int> = []) -> Result<Int, LocalAgentError> {
    if let present = state.service(id)?.service.port, sidecarPorts.contains(present) { return .success(present) }
    guard let free = sidecarPorts.first(where: { state.index.servicesByPort[$0].isEmpty && !taken.contains($0) }) else {
      return .failure(.noSidecarPortLeft(minimum: sidecarPorts.lowerBound, maximum: sidecarPorts.upperBound))
    }
    return .success(free)
  }
}
