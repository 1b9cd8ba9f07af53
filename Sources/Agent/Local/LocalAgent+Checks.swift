package import Model
package import NIOCore
package import ProconsulChecks
import Synchronization

extension LocalAgent {
  /// Replaces the certificate and the CAs of running and new checks (`enable_agent_tls_for_checks`).
  package func replaceCheckTLS(_ tls: AgentTLS?) {
    checkEnvironment?.replaceTLS(tls)
    namespaces.replaceCheckTLS(tls)
  }

  /// Whether the outputs of checks are discarded (`discard_check_output`). Setting it also clears existing outputs.
  package var discardsCheckOutput: Bool {
    get { discardsOutput.load(ordering: .relaxed) }
    set {
      for other in others { other.discardsCheckOutput = newValue }
      guard discardsOutput.exchange(newValue, ordering: .relaxed) != newValue, newValue else { return }
      let now = Self.now
      changeState { $0.forgetOutputs(now: now) }
    }
  }

  /// Validates the definition of a check from the API, without registering it.
  ///
  /// - Throws: if the definition is invalid.
  package func registration(_ definition: CheckDefinition) throws(LocalAgentError) -> CheckRegistration {
    try CheckRegistration(definition, origin: .api, node: nodeName)
  }

  /// Registers a check of the node or of a service.
  ///
  /// - Parameters:
  ///   - token: the token of the request, for definitions that carry none.
  ///   - completion: runs on `loop` once the registration is persisted.
  package func register(
    _ registration: CheckRegistration, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    perform(on: loop, completion) { [self] () throws(LocalAgentError) in
      let serviceID = registration.check.serviceID
      if !serviceID.isEmpty, service(serviceID) == nil { throw .noSuchService(id: serviceID) }
      let before = check(registration.check.checkID)
      try add(try addition(registration, token: token, origin: .api))
      updateExposedChecks()
      return [SyncSubject(registration.check)] + (before.map { [SyncSubject($0)] } ?? [])
    }
  }

  /// Removes a check.
  ///
  /// - Parameter completion: runs on `loop`; fails with `unknownCheck` if the check does not exist.
  package func deregisterCheck(
    _ id: String, on loop: any EventLoop, _ completion: @escaping @Sendable (Result<Void, LocalAgentError>) -> Void
  ) {
    perform(on: loop, completion) { [self] () throws(LocalAgentError) in
      guard let check = check(id) else { throw .unknownCheck(id: id) }
      try remove(check: id)
      return [SyncSubject(check)]
    }
  }

  /// Updates the status of a TTL check.
  ///
  /// - Parameter completion: runs on `loop` once a new status is also synced to the catalog, or cannot be synced for now.
  /// - Throws: as `updateTTL` without a completion; the completion does not run then.
  package func updateTTL(
    check id: String, status: String, output: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable () -> Void
  ) throws(LocalAgentError) {
    try updateTTL(check: id, status: status, output: output)
    afterSync(of: check(id).map { [SyncSubject($0)] } ?? [], on: loop, completion)
  }

  /// Updates the status of a TTL check.
  ///
  /// - Throws: `updateStatusInvalid`, `unknownCheck`, `notTTL`.
  package func updateTTL(check id: String, status: String, output: String) throws(LocalAgentError) {
    guard let status = CheckStatus(rawValue: status), status != .maintenance else {
      throw .updateStatusInvalid(status)
    }
    let (exists, runner, ttl) = core.withLock { core in
      let entry = core.state.check(id)
      return (entry != nil, core.runners[id], entry?.definition?.ttl ?? .zero)
    }
    guard exists else { throw .unknownCheck(id: id) }
    guard let runner, runner.kind == .ttl else { throw .notTTL(id: id) }
    do {
      try runner.setTTL(status: status, output: output)
    } catch {
      throw .notTTL(id: id)
    }
    guard let disk, let check = check(id) else { return }
    var state = PersistedCheckState()
    state.checkID = id
    state.output = check.output
    state.status = check.status
    state.expires = Self.unixTime.addingReportingOverflow(ttl.nanoseconds / 1_000_000_000).partialValue
    disk.states.save(state)
  }

  // MARK: Steps of operations

  /// Persists a check and adds it to the state.
  func add(_ addition: CheckAddition) throws(LocalAgentError) {
    try keep(addition)
    let replaced = try change { (core) throws(LocalAgentError) in try core.add(addition) }
    replaced?.stop()
    begin([addition])
  }

  func remove(check id: String) throws(LocalAgentError) {
    try forget(check: id)
    let stopped = try change { (core) throws(LocalAgentError) in core.removeCheck(id) }
    stopped?.stop()
  }
}

extension LocalAgent: CheckObserver {
  package func checkUpdated(id: String, from check: any RunningCheck, status: CheckStatus, output: String) {
    let now = Self.now
    let delay = UInt64(clamping: staggered(settings.checkUpdateInterval).nanoseconds)
    let output = discardsCheckOutput ? "" : output
    var isNewStatus = false
    let changed = try? change { (core) throws(LocalAgentError) in
      guard core.runners[id] === check else { return LocalState.CheckChange.none }
      // The first output is not delayed: until then, the catalog has none.
      let isFirst = core.statuses.awaited.removeValue(forKey: id) != nil
      isNewStatus = check.kind != .ttl && (isFirst || core.state.check(id)?.check.status != status.rawValue)
      return core.state.update(check: id, status: status, output: output, now: now, outputDelay: isFirst ? 0 : delay)
    }
    if isNewStatus { saveStatusesSoon() }
    if let changed, changed != .none { scheduleDeadline(ofCheck: id) }
  }

  /// A random time from half of `interval` up to one and a half times it, so that the outputs of many checks are not synced
  /// together.
  private func staggered(_ interval: GoDuration) -> GoDuration {
    guard interval > .zero else { return .zero }
    return GoDuration(nanoseconds: interval.nanoseconds / 2 + .random(in: 0...interval.nanoseconds))
  }
}
