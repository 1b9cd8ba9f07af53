import ConsulClient
import Model
import Synchronization

/// The current pass of a loop over its objects. Everything that the loop does for a single object is a step: an
/// `attempt` or a `write`. The failure of a step is returned instead of thrown, so the loop goes on with the next
/// object. It also brings the next round forward, and is logged and published as an Event.
///
/// A step throws only if the API server or the servers are unavailable for all objects.
final class Round: Sendable {
  private struct Write {
    let task: Task<Void, Never>
    /// Nil until the write has ended.
    var outcome: Result<Void, any Error>?
  }

  private struct State {
    var ledger = FailureLedger()
    var writes: [ObjectStep: Write] = [:]
    var steps: Set<ObjectStep> = []
    var needsRetry = false
    var hasWaitedInVain = false
  }

  /// How long a round waits for a write before it lets the write continue in the background.
  private static let patience = Duration.seconds(2)
  /// The same for a retry, and for the rest of a round that has already waited in vain.
  private static let briefPatience = Duration.milliseconds(50)

  let api: KubernetesAPI
  private let state = Mutex(State())

  init(api: KubernetesAPI) { self.api = api }

  // MARK: Steps

  /// Runs a step that talks to the servers, or reads from the API server.
  ///
  /// - Parameter purpose: completes "cannot …". Together with the object, it identifies the step across rounds.
  @discardableResult
  func attempt<Value>(_ purpose: String, for object: ObjectReference?, _ work: () async throws -> Value) async throws
    -> Result<Value, StepFailure>
  {
    let step = ObjectStep(purpose: purpose, object: object)
    do {
      let value = try await work()
      record(nil, of: step)
      return .success(value)
    } catch  where !StepFailure.isOutage(error) {
      record(StepFailure(error), of: step)
      return .failure(StepFailure(error))
    }
  }

  /// Runs a step that writes to the API server. An admission webhook can hold such a request for half a minute, so a
  /// slow write continues in the background, and a later round gets its outcome.
  @discardableResult
  func write(_ purpose: String, for object: ObjectReference?, _ work: @escaping @Sendable () async throws -> Void)
    async throws -> StepFailure?
  {
    let step = ObjectStep(purpose: purpose, object: object)
    let ended = WakeSignal()
    let patience: Duration? = state.withLock { state in
      state.steps.insert(step)
      guard state.writes[step] == nil, state.ledger.isDue(step, at: .now) else { return nil }
      state.writes[step] = Write(task: start(step, work, then: ended))
      return state.hasWaitedInVain || state.ledger.failure(of: step) != nil ? Self.briefPatience : Self.patience
    }
    if let patience { await ended.wait(atMost: patience) }
    try Task.checkCancellation()
    let outcome: Result<Void, any Error>? = state.withLock { state in
      let outcome = state.writes[step]?.outcome
      if outcome != nil { state.writes[step] = nil }
      // The outcome of an earlier round may be about content that has changed since.
      if outcome == nil || patience == nil { state.needsRetry = true }
      if outcome == nil, patience == Self.patience { state.hasWaitedInVain = true }
      return outcome
    }
    guard let outcome else { return ledger { $0.failure(of: step) } ?? .unanswered }
    // A request that timed out in the background was probably held by a webhook, which is no outage.
    if patience != nil, let error = outcome.failure, StepFailure.isOutage(error) { throw error }
    let failure = outcome.failure.map { StepFailure($0) }
    record(failure, of: step)
    return failure
  }

  /// Reports a problem that a plan has found in an object. It needs no retry, because the object has to change.
  func report(_ purpose: String, for object: ObjectReference?, _ problem: String) {
    let step = ObjectStep(purpose: purpose, object: object)
    state.withLock { state in
      state.steps.insert(step)
      state.ledger.record(StepFailure(.invalid, problem), of: step, at: .now)
    }
  }

  private func start(_ step: ObjectStep, _ work: @escaping @Sendable () async throws -> Void, then ended: WakeSignal)
    -> Task<Void, Never>
  {
    Task {
      let outcome = await Result(awaiting: work)
      state.withLock { $0.writes[step]?.outcome = outcome }
      ended.raise()
    }
  }

  private func record(_ failure: StepFailure?, of step: ObjectStep) {
    state.withLock { state in
      state.steps.insert(step)
      state.ledger.record(failure, of: step, at: .now)
      if failure != nil { state.needsRetry = true }
    }
  }

  // MARK: Common steps

  /// Changes the members that `changes` has. It succeeds if the object is gone.
  @discardableResult
  func patch(
    _ purpose: String, _ object: ObjectReference, at subresource: String = "", _ changes: Dynamic,
    ifVersion version: String? = nil
  ) async throws -> StepFailure? {
    try await write(purpose, for: object) { [api] in
      do {
        try await api.patch(object.path + subresource, changes, ifVersion: version)
      } catch let error as ClientError where error.isNotFound {}
    }
  }

  @discardableResult
  func annotate(_ purpose: String, _ pod: MeshPod, _ annotations: [String: String]) async throws -> StepFailure? {
    try await patch(purpose, ObjectReference(pod), ["metadata": ["annotations": Dynamic(texts: annotations)]])
  }

  /// Replaces fields of the status.
  func publish(_ status: Dynamic, of object: ObjectReference, ifVersion version: String? = nil) async throws {
    try await patch("update the status", object, at: "/status", ["status": status], ifVersion: version)
  }

  // MARK: For the `Reconciler`

  func ledger<Value: Sendable>(_ use: (inout FailureLedger) -> Value) -> Value { state.withLock { use(&$0.ledger) } }

  func begin() {
    state.withLock { $0 = State(ledger: $0.ledger, writes: $0.writes) }
  }

  /// - Returns: whether a step needs a retry.
  func end() -> Bool {
    state.withLock { state in
      let steps = state.steps
      state.ledger.keep(steps)
      state.writes = state.writes.filter { steps.contains($0.key) || $0.value.outcome == nil }
      return state.needsRetry
    }
  }

  func cancelWrites() {
    for task in state.withLock({ $0.writes.values.map(\.task) }) { task.cancel() }
  }
}

extension Result where Failure == any Error {
  init(awaiting work: () async throws -> Success) async {
    do { self = .success(try await work()) } catch { self = .failure(error) }
  }
}
