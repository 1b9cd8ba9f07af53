import Basics
import Logging
import Model

/// Runs the controller's loops over objects, and publishes the failures of their steps.
struct Reconciler: Sendable {
  let api: KubernetesAPI
  /// The name of the controller's own pod.
  let podName: String
  let logger: Logger

  /// Repeats `work` until the task is cancelled. An error that it throws ends the round for all objects, so whatever
  /// concerns a single object has to be a step of the `Round`.
  ///
  /// - Parameter pause: the time between rounds while no step needs a retry.
  func run(_ purpose: String, pause: Duration, wake: WakeSignal, _ work: (Round) async throws -> Void) async {
    let round = Round(api: api)
    defer { round.cancelWrites() }
    await withTaskGroup(of: Void.self) { tasks in
      let ended = WakeSignal()
      tasks.addTask { await sendEvents(of: round, wake: ended) }
      var unsettled = 0
      await RetryLoop(purpose, logger).run(
        pause: unsettled == 0 ? pause : min(pause, FailureLedger.backoff.delay(after: unsettled)), wake: wake
      ) {
        round.begin()
        try await work(round)
        unsettled = round.end() ? unsettled + 1 : 0
        for (step, message) in round.ledger({ $0.takeLogLines(at: .now) }) {
          var metadata: Logger.Metadata = ["reason": "\(message)"]
          metadata["object"] = step.object.map { "\($0)" }
          logger.error("cannot \(step.purpose)", metadata: metadata)
        }
        ended.raise()
      }
    }
  }

  /// Runs beside the rounds, because Events also pass through admission, which may refuse or delay them.
  private func sendEvents(of round: Round, wake: WakeSignal) async {
    await RetryLoop("send Events", logger).run(pause: .seconds(10), wake: wake) {
      var refusal: (any Error)?
      for (step, message) in round.ledger({ $0.takeEvents(at: .now) }) {
        do {
          try await warn(about: step, message)
        } catch {
          round.ledger { $0.eventWasRefused(step) }
          refusal = error
        }
        try await Task.sleep(for: .milliseconds(200))
      }
      if let refusal { logger.warning("cannot send an Event", metadata: ["error": "\(refusal)"]) }
    }
  }

  private func warn(about step: ObjectStep, _ message: String) async throws {
    let object = step.object ?? ObjectReference(.pod, podName, in: api.namespace)
    // `kubectl describe` finds Events by the uid.
    let uid = object.uid.isEmpty ? (try? await api.get(object.path))?.uid ?? "" : object.uid
    let now = Timestamp(unixSeconds: WallClock.now().unixSeconds).description
    var event = Dynamic(texts: [
      "type": "Warning", "reason": "ConsulSyncFailed", "firstTimestamp": now, "lastTimestamp": now,
      "message": "Cannot \(step.purpose): \(message)".shortened(to: 1000),
    ])
    event.set("metadata", ["generateName": "consul-controller-"])
    event.set("source", ["component": "consul-controller"])
    event.set(
      "involvedObject",
      Dynamic(texts: [
        "apiVersion": object.kind.version, "kind": object.kind.name, "namespace": object.namespace,
        "name": object.name, "uid": uid,
      ]))
    try await api.create(event, in: ObjectKind.event.path(in: object.namespace.isEmpty ? "default" : object.namespace))
  }
}
