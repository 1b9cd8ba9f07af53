import Logging
import Model
import ProconsulRaft
import Synchronization

/// Proposes the commands of the leader's tasks to Raft. Commands are queued until Raft is created.
package final class LeaderProposals: Sendable {
  /// Proposes a command and reports its result.
  package typealias Log = @Sendable (_ command: Command, _ completion: @escaping ProposalCompletion) -> Void
  package typealias Completion = @Sendable (Result<CommandResult, ServerError>) -> Void

  private struct State {
    var log: Log?
    var waiting: [(command: Command, completion: ProposalCompletion)] = []
    var resume: (@Sendable () -> Void)?
    /// The needs of commands that were deferred because of outdated servers.
    var deferred: Set<FeatureNeeds> = []
  }

  private let logger: Logger
  private let obstacle: @Sendable (FeatureNeeds) -> String?
  private let state = Mutex(State())

  /// - Parameter obstacle: names the outdated servers that lack one of the features; nil if there are none.
  package init(logger: Logger, obstacle: @escaping @Sendable (FeatureNeeds) -> String? = { _ in nil }) {
    self.logger = logger
    self.obstacle = obstacle
  }

  /// - Parameter resume: restarts deferred tasks. Called when all servers support what they require.
  package func start(_ log: @escaping Log, resume: (@Sendable () -> Void)? = nil) {
    state.withLock { $0.resume = resume }
    // Later commands queue up until the earlier ones are proposed: a token must not overtake its policy.
    while true {
      let waiting = state.withLock { state in
        if state.waiting.isEmpty { state.log = log }
        defer { state.waiting = [] }
        return state.waiting
      }
      if waiting.isEmpty { return }
      for (command, completion) in waiting { log(command, completion) }
    }
  }

  /// The proposals of a task that works in one namespace.
  package func `in`(_ scope: Scope) -> LeaderProposals {
    let scoped = LeaderProposals(logger: logger, obstacle: obstacle)
    scoped.start { [self] command, completion in submit(command.in(scope), completion) }
    return scoped
  }

  private func submit(_ command: Command, _ completion: @escaping ProposalCompletion) {
    let log = state.withLock {
      if $0.log == nil { $0.waiting.append((command, completion)) }
      return $0.log
    }
    log?(command, completion)
  }

  /// Failures are only logged: the task compares the states again and retries.
  package func propose(_ command: Command) { propose(command, ifLost: {}) }

  /// - Parameter ifLost: called if the command may not be in the log although another attempt could succeed.
  package func propose(_ command: Command, ifLost: @escaping @Sendable () -> Void) {
    submit(command) { [self] result in
      switch result {
      case .failure(.shutDown): break
      case .failure(.entryTooNew(let reason)): deferProposal(command, reason)
      case .failure(let error):
        logger.warning("a leader's command failed", metadata: ["error": "\(error)"])
        if case .unusableEntry = error { return }
        ifLost()
      case .success(let outcome):
        guard case .failed(let reason) = outcome.result as? CommandResult else { return }
        logger.warning("a leader's command was rejected", metadata: ["error": "\(reason)"])
      }
    }
  }

  /// The same with a completion.
  package func propose(_ command: Command, _ completion: @escaping Completion) {
    submit(command) { result in
      completion(result.map { $0.result as? CommandResult ?? .done }.mapError { ServerError($0) })
    }
  }

  /// The same for tasks that wait for each change.
  ///
  /// - Returns: false if a check-and-set did not match.
  /// - Throws: `ServerError`, also for a command that the state machine rejects.
  package func commit(_ command: Command) async throws(ServerError) -> Bool {
    try await result { propose(command, $0) }.success(prefix: "")
  }

  /// The same for one of several changes. A command that has to wait for outdated servers does not block the others: it counts
  /// as done until `resume` is called.
  package func proposeOrDefer(_ command: Command, _ completion: @escaping Completion) {
    submit(command) { [self] result in
      if case .failure(.entryTooNew(let reason)) = result {
        deferProposal(command, reason)
        return completion(.success(.done))
      }
      completion(result.map { $0.result as? CommandResult ?? .done }.mapError { ServerError($0) })
    }
  }

  /// The same for tasks that wait for each change.
  package func commitOrDefer(_ command: Command) async throws(ServerError) -> CommandResult {
    try await result { proposeOrDefer(command, $0) }
  }

  private func result(of start: (@escaping Completion) -> Void) async throws(ServerError) -> CommandResult {
    if Task.isCancelled { throw .noLeader }
    return try await CancellableCall<CommandResult>().result { completion in
      start(completion)
      return nil
    }
  }

  // MARK: Commands that wait for outdated servers

  /// Whether such commands can be proposed now. If not, `resume` is called once they can.
  package func canPropose(_ command: Command) -> Bool {
    guard let reason = obstacle(command.needs) else { return true }
    deferProposal(command, reason)
    return false
  }

  /// Names the outdated servers that keep a command out of the log; nil if there are none.
  package func obstacle(to command: Command) -> String? { obstacle(command.needs) }

  /// Names the outdated servers that lack a feature; nil if there are none.
  package func obstacle(to feature: LogFeature) -> String? { obstacle(FeatureNeeds(local: [feature])) }

  /// Logs each reason once.
  private func deferProposal(_ command: Command, _ reason: String) {
    if state.withLock({ $0.deferred.insert(command.needs).inserted }) {
      logger.info("a leader task is waiting for other servers", metadata: ["reason": "\(reason)"])
    }
    // The last outdated server may have gone since the command was rejected.
    membersChanged()
  }

  package func membersChanged() {
    let resume = state.withLock { state -> (@Sendable () -> Void)? in
      guard !state.deferred.isEmpty else { return nil }
      let known = state.deferred.filter { obstacle($0) == nil }
      state.deferred.subtract(known)
      return known.isEmpty ? nil : state.resume
    }
    resume?()
  }
}
