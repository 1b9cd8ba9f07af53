import Basics

/// One thing that a loop does for one object.
struct ObjectStep: Hashable, Sendable {
  /// Completes "cannot …".
  let purpose: String
  /// The object that gets the Events; nil for the controller's own pod.
  let object: ObjectReference?
}

/// Remembers which steps of a loop are failing, and decides when to retry and to report them. It does no I/O.
struct FailureLedger {
  typealias Notice = (step: ObjectStep, message: String)

  static let backoff = Backoff(from: .milliseconds(250), upTo: .seconds(5))
  /// A temporary failure is reported only after it has lasted this long.
  private static let grace = Duration.seconds(5)
  /// The shortest time between two Events about one step.
  private static let eventInterval = Duration.seconds(60)
  /// An unchanged failure gets another Event after this time, because Kubernetes drops Events after an hour.
  private static let eventLifetime = Duration.seconds(1800)
  private static let eventsPerRound = 10

  private struct Entry {
    let since: ContinuousClock.Instant
    var failure: StepFailure
    var count = 0
    var retryAt: ContinuousClock.Instant
    var logged: String?
  }

  private var entries: [ObjectStep: Entry] = [:]
  /// The last Event of each step. It outlives the failure, so that a step that fails now and then sends no more Events
  /// than one that always fails.
  private var events: [ObjectStep: (message: String?, at: ContinuousClock.Instant)] = [:]

  func failure(of step: ObjectStep) -> StepFailure? { entries[step]?.failure }

  func isDue(_ step: ObjectStep, at now: ContinuousClock.Instant) -> Bool { entries[step]?.retryAt ?? now <= now }

  /// - Parameter failure: nil for a success.
  mutating func record(_ failure: StepFailure?, of step: ObjectStep, at now: ContinuousClock.Instant) {
    guard let failure else {
      entries[step] = nil
      return
    }
    var entry = entries[step] ?? Entry(since: now, failure: failure, retryAt: now)
    entry.failure = failure
    entry.count += 1
    entry.retryAt = now + Self.backoff.delay(after: entry.count)
    entries[step] = entry
  }

  /// Forgets the failures of steps that are no longer needed.
  mutating func keep(_ steps: Set<ObjectStep>) { entries = entries.filter { steps.contains($0.key) } }

  private func reportable(at now: ContinuousClock.Instant) -> [ObjectStep: Entry] {
    entries.filter { $0.value.failure.cause != .temporary || now - $0.value.since >= Self.grace }
  }

  /// The failures that have not been logged with their current message.
  mutating func takeLogLines(at now: ContinuousClock.Instant) -> [Notice] {
    let due = reportable(at: now).filter { $0.value.logged != $0.value.failure.message }
    for (step, entry) in due { entries[step]?.logged = entry.failure.message }
    return due.map { ($0.key, $0.value.failure.message) }
  }

  /// The failures that get an Event now. The newest come first, so that a mass of old ones does not hide them.
  mutating func takeEvents(at now: ContinuousClock.Instant) -> [Notice] {
    events = events.filter { now - $0.value.at < Self.eventLifetime }
    let due = reportable(at: now).filter { step, entry in
      events[step].map { $0.message != entry.failure.message && now - $0.at >= Self.eventInterval } ?? true
    }
    let newest = due.sorted { $0.value.since > $1.value.since }
    // All steps without an object share the controller's pod, so together they get one Event per interval.
    let isPodQuiet = !events.contains { $0.key.object == nil && now - $0.value.at < Self.eventInterval }
    let ofPod = newest.filter { $0.key.object == nil }.prefix(isPodQuiet ? 1 : 0)
    let taken = Array(ofPod) + Array(newest.filter { $0.key.object != nil }.prefix(Self.eventsPerRound))
    for (step, entry) in taken { events[step] = (entry.failure.message, now) }
    return taken.map { ($0.key, $0.value.failure.message) }
  }

  /// Lets the step's Event be sent again after `eventInterval`.
  mutating func eventWasRefused(_ step: ObjectStep) { events[step]?.message = nil }
}
