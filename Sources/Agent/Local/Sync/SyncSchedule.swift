import Basics
import Model
import ProconsulSystem

/// Schedules full syncs and the sync of single changes. A value: time is passed in as monotonic nanoseconds, randomness as a
/// function.
///
///     reloaded after a denial,
///     started, servers up, timer ──▶ full sync ──ok─────────────▶ next one after the interval
///                                         │ failed ─────────▶ retry after the retry interval, or sooner if none has succeeded yet
///                                         │ node rejected ──▶ retry soon, backing off up to the retry interval
///     denied by ACLs ──────────────▶ full sync soon, backing off up to the interval
///     something changed ───────────▶ sync changes only (after the first full sync); if that fails, a full sync soon
package struct SyncSchedule: Sendable {
  static let retryInterval: UInt64 = 15_000_000_000
  /// The retry interval until the first full sync succeeds, in nanoseconds. It is short because nobody can discover
  /// this agent's services until then, and the signal that servers are ready may come too early or not at all.
  static let startInterval: UInt64 = 1_000_000_000
  /// After a change could not be sent. Mostly its server has just died, and another one has taken over.
  static let resendInterval: UInt64 = 250_000_000
  /// After the catalog first rejected the node: the servers may not have noticed yet that its predecessor is gone.
  static let refusalInterval: UInt64 = 1_000_000_000
  /// After the first denial: tokens are often created just after the agent that uses them has started.
  static let denialInterval: UInt64 = 1_000_000_000
  /// The time over which agents spread their full syncs after the servers become available.
  static let serversUpSpread: UInt64 = 3_000_000_000
  /// The spread per node in nanoseconds, used if it gives a longer total. Agents that are in sync then cause at most 50
  /// full syncs a second, and a third of those need a new connection after a failover.
  private static let spreadPerNode: UInt64 = 20_000_000
  /// Beyond this cluster size, intervals grow by one step with every doubling.
  static let clusterUnit = 128

  enum Event: Sendable, Equatable {
    case started
    /// A leader was elected.
    case serversAvailable
    /// The definitions were reloaded: the operator expects a sync, even of writes that were denied before.
    case reloaded
    case changed
    /// ACLs have blocked a read or a write.
    case denied
    case timer
    /// Pauses nest.
    case paused, resumed
    case finished(success: Bool)
    /// The current work ended because the catalog rejected the node.
    case refused
    case stopped
  }

  enum Effect: Sendable, Equatable {
    case compareAll(periodic: Bool)
    case sendChanges
    /// Replaces the earlier timer.
    case wake(at: UInt64)
  }

  /// Prevents overflow, however large the cluster.
  private static let intervalMax: UInt64 = 1 << 52

  private enum Activity { case idle, comparing, sending }

  /// Nanoseconds between full syncs in a cluster of up to `clusterUnit` nodes.
  private let interval: UInt64
  private var activity = Activity.idle
  private var pauses = 0
  private(set) var isStarted = false
  private var hasCompared = false
  private var lastFailed = false
  /// Consecutive full syncs that failed.
  private var failedComparisons = 0
  /// Consecutive rejections of the node.
  private var refusals = 0
  /// Whether something was denied since the last full sync began.
  private var wasDenied = false
  /// Consecutive full syncs that ended with a denial.
  private var denials = 0
  /// Whether `due` was brought forward because of a denial.
  private var isRetryOfDenial = false
  /// Whether only the interval has set the time of this agent's full sync. Any other cause, such as an election, may
  /// make all agents sync together.
  private var isOnOwnTime = false
  private var wantsComparison = false
  private var comparisonIsPeriodic = false
  private var wantsSending = false
  private var due: UInt64?

  init(interval: GoDuration = .minutes(1)) {
    self.interval = min(UInt64(max(interval.nanoseconds, 1)), Self.intervalMax)
  }

  /// Whether writes may be sent.
  var isOpen: Bool { isStarted && pauses == 0 }
  /// Whether pending changes only wait for current work, not for a later retry.
  var isBusy: Bool { isStarted && (pauses > 0 || activity != .idle) }

  /// - Parameters:
  ///   - random: a number below its argument.
  mutating func step(
    _ event: Event, now: UInt64, clusterSize: Int, random: (UInt64) -> UInt64
  ) -> [Effect] {
    let scale = Self.scale(clusterSize: clusterSize)
    switch event {
    case .started:
      isStarted = true
      wantsComparison = true
    case .serversAvailable: serversAvailable(now: now, clusterSize: clusterSize, random: random)
    case .reloaded: if wasDenied || denials > 0 { wantsComparison = true }
    case .changed: wantsSending = true
    case .denied:
      wasDenied = true
      if activity != .comparing { retryDenied(now: now, scale: scale, random: random) }
    case .timer:
      if let due, due <= now {
        self.due = nil
        wantsComparison = true
        comparisonIsPeriodic = !lastFailed && !isRetryOfDenial
      }
    case .paused: pauses += 1
    case .resumed: pauses = max(0, pauses - 1)
    case .finished(let success): finished(success: success, now: now, scale: scale, random: random)
    case .refused: refused(now: now, random: random)
    case .stopped: isStarted = false
    }
    return next() + (isStarted ? due.map { [.wake(at: $0)] } ?? [] : [])
  }

  private mutating func serversAvailable(now: UInt64, clusterSize: Int, random: (UInt64) -> UInt64) {
    isOnOwnTime = false
    if !hasCompared {
      wantsComparison = true
    } else {
      let shortest = Self.serversUpSpread &* Self.scale(clusterSize: clusterSize)
      let paced = lastFailed ? 0 : Self.spreadPerNode &* UInt64(clamping: clusterSize)
      let soon = now &+ random(max(shortest, paced))
      due = min(due ?? soon, soon)
    }
  }

  private mutating func finished(success: Bool, now: UInt64, scale: UInt64, random: (UInt64) -> UInt64) {
    let wasComparison = activity == .comparing
    activity = .idle
    let isFirstFailure = !success && !lastFailed
    lastFailed = !success
    if success { refusals = 0 }
    if wasComparison { failedComparisons = success ? 0 : failedComparisons + 1 }
    if !success {
      isOnOwnTime = false
      let first = hasCompared ? Self.retryInterval : Self.startInterval &* scale
      let backoff = Backoff(from: .nanoseconds(first), upTo: .nanoseconds(Self.retryInterval &* scale))
      let retry = isFirstFailure && !wasComparison ? Self.resendInterval : backoff.nanoseconds(after: failedComparisons)
      let again = now &+ retry &+ random(retry)
      // Not later than a full sync scheduled by a leader election in the meantime.
      due = min(due ?? again, again)
    } else if wasComparison {
      let interval = interval &* scale
      // One random extra delay spreads agents that have synced together, until the next such event.
      due = now &+ interval &+ (isOnOwnTime ? 0 : random(interval))
      isOnOwnTime = true
      hasCompared = true
    }
    guard wasComparison else { return }
    if wasDenied { retryDenied(now: now, scale: scale, random: random) }
    denials = wasDenied ? denials + 1 : 0
  }

  private static let denialBackoff = Backoff(from: .nanoseconds(denialInterval), upTo: .seconds(86_400))
  private static let refusalBackoff = Backoff(from: .nanoseconds(refusalInterval), upTo: .nanoseconds(retryInterval))

  private mutating func retryDenied(now: UInt64, scale: UInt64, random: (UInt64) -> UInt64) {
    let delay = Self.denialBackoff.nanoseconds(after: denials + 1) &* scale
    let again = now &+ delay &+ random(delay)
    guard again < due ?? .max else { return }
    due = again
    isRetryOfDenial = true
    isOnOwnTime = false
  }

  private mutating func refused(now: UInt64, random: (UInt64) -> UInt64) {
    activity = .idle
    lastFailed = true
    // The last full sync compared with another node's entries. Changes wait for the next full sync.
    hasCompared = false
    isOnOwnTime = false
    refusals += 1
    let delay = Self.refusalBackoff.nanoseconds(after: refusals)
    due = now &+ delay &+ random(delay)
  }

  private mutating func next() -> [Effect] {
    guard isStarted, pauses == 0, activity == .idle else { return [] }
    if wantsComparison {
      let periodic = comparisonIsPeriodic
      activity = .comparing
      wantsComparison = false
      comparisonIsPeriodic = false
      wantsSending = false
      wasDenied = false
      isRetryOfDenial = false
      due = nil
      return [.compareAll(periodic: periodic)]
    }
    if wantsSending, hasCompared {
      activity = .sending
      wantsSending = false
      return [.sendChanges]
    }
    return []
  }

  /// The factor for intervals: 1 for up to 128 nodes, 2 for up to 256, 3 for up to 512 …
  package static func scale(clusterSize: Int) -> UInt64 {
    guard clusterSize > clusterUnit else { return 1 }
    return UInt64(Platform.binaryLogarithm(Double(clusterSize) / Double(clusterUnit)).rounded(.up)) + 1
  }
}
