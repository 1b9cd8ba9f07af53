import Model
import ProconsulBaseSubjects
import ProconsulChecks
import Synchronization

/// A check about to be added, with its runner: adding it cannot fail.
struct CheckAddition: Sendable {
  var check: HealthCheck
  /// Nil for maintenance.
  var definition: CheckType?
  var token: String
  var origin: CheckOrigin
  var runner: (any RunningCheck)?
  /// If the agent has yet to run the check: the time of its status, in seconds since 1970.
  var awaitedSince: Int64?
}

/// A service about to be added, with its checks.
struct ServiceAddition: Sendable {
  var service: NodeService
  var token: String
  var origin: CheckOrigin
  var managedProxy: ManagedProxy?
  var checks: [CheckAddition]
  /// The service's central configuration, if it is known yet.
  var configuration: ServiceConfiguration?
}

/// The state of a check before it is registered again.
struct PreviousCheck: Sendable, Equatable {
  var status: String
  var output: String
  var awaitedSince: Int64?
}

extension LocalAgent {
  /// Creates the runner for a check. A check that is registered again, with the same or another definition, keeps its status
  /// and output until its first new result.
  ///
  /// - Throws: `scriptsDisabled`, `checkUnsupported`, `checkInvalid`.
  func addition(
    _ registration: CheckRegistration, token: String, origin: CheckOrigin
  ) throws(LocalAgentError) -> CheckAddition {
    var addition = CheckAddition(
      check: registration.check, definition: registration.definition,
      token: registration.token.isEmpty ? token : registration.token, origin: origin)
    addition.awaitedSince = Self.unixTime
    if let known = memory(ofCheck: registration.check.checkID) ?? storedState(of: registration) {
      addition.check.status = known.status
      addition.check.output = discardsCheckOutput ? "" : known.output
      addition.awaitedSince = known.awaitedSince
    }
    addition.runner = try runner(for: addition.check, definition: registration.definition, origin: origin)
    return addition
  }

  /// The persisted state of a check from before the agent started.
  private func storedState(of registration: CheckRegistration) -> PreviousCheck? {
    guard let disk else { return nil }
    if registration.definition.isRunByAgent {
      return core.withLock { $0.statuses.inherited[registration.check.checkID] }
        .map { PreviousCheck(status: $0.status, output: "", awaitedSince: $0.time) }
    }
    return disk.store.loadState(ofCheck: registration.check.checkID, now: Self.unixTime).map {
      PreviousCheck(status: $0.status, output: $0.output)
    }
  }

  func runner(
    for check: HealthCheck, definition: CheckType, origin: CheckOrigin
  ) throws(LocalAgentError) -> any RunningCheck {
    guard let checkEnvironment else { throw .checkUnsupported("the agent is not ready") }
    do {
      return try makeCheck(
        id: check.checkID, serviceID: check.serviceID, definition: definition, origin: origin,
        initial: CheckStatus(rawValue: check.status) ?? .critical, observer: self, environment: checkEnvironment)
    } catch {
      switch error {
      case .scriptsDisabled: throw .scriptsDisabled(error.description)
      case .osServicesUnsupported: throw .checkUnsupported(error.description)
      default: throw .checkInvalid(error.description)
      }
    }
  }

  private func memory(ofCheck id: String) -> PreviousCheck? {
    core.withLock { core in
      core.state.check(id).map { entry in
        PreviousCheck(
          status: entry.check.status, output: entry.check.output,
          awaitedSince: core.statuses.awaited[id])
      }
    }
  }
}

extension LocalAgent.Core {
  /// Adds a check and its runner.
  ///
  /// - Returns: the replaced runner, to be stopped.
  mutating func add(_ addition: CheckAddition) throws(LocalAgentError) -> (any RunningCheck)? {
    try state.put(
      addition.check, definition: addition.definition, token: addition.token, origin: addition.origin)
    let id = addition.check.checkID
    let old = runners[id]
    runners[id] = addition.runner
    statuses.awaited[id] = addition.definition?.isRunByAgent == true ? addition.awaitedSince : nil
    return old
  }

  mutating func add(_ addition: ServiceAddition) throws(LocalAgentError) -> [any RunningCheck] {
    state.put(
      addition.service, token: addition.token, origin: addition.origin, managedProxy: addition.managedProxy,
      configuration: addition.configuration)
    var replaced: [any RunningCheck] = []
    for check in addition.checks {
      if let old = try add(check) { replaced.append(old) }
    }
    return replaced
  }

  /// - Returns: the runner, to be stopped.
  mutating func removeCheck(_ id: String) -> (any RunningCheck)? {
    state.removeCheck(id)
    statuses.awaited[id] = nil
    return runners.removeValue(forKey: id)
  }

  /// - Returns: the runners of the service's checks, to be stopped.
  mutating func removeService(_ id: String) -> [any RunningCheck] {
    state.removeService(id).compactMap { removeCheck($0) }
  }
}
