import ProconsulSystem
import Model
import ProconsulKernel
import ProconsulStore

/// The keys that cannot be locked yet, because the session that held them was invalidated. The times are this process's
/// monotonic nanoseconds, so they are not replicated. Only a leader reads them, before it logs a command.
private struct LockDelays: Sendable {
  /// Consul accepts a session with a longer delay, but applies only this much.
  static let durationMax = GoDuration.seconds(60)

  final class Delay: Sendable {
    let key: Key
    let end: UInt64

    init(key: Key, end: UInt64) {
      self.key = key
      self.end = end
    }
  }

  var delays = RadixTree<Delay>()
  /// Expired delays are removed when there are this many delays. The threshold then becomes twice the remaining number.
  var sweepCount = 64

  mutating func add(_ delay: Delay, now: UInt64, owner: UInt64) {
    if delays.count >= sweepCount {
      for expired in delays.values.filter({ $0.end <= now }) { delays.remove(expired.key, owner: owner) }
      sweepCount = max(64, delays.count * 2)
    }
    delays.insert(delay.key, delay, owner: owner)
  }
}

extension Schemas {
  fileprivate static let lockDelays = StateKey(initially: LockDelays())
}

extension StateTransaction {
  mutating func delayLock(_ key: String, by duration: GoDuration) {
    checkInvariant(duration > .zero)
    let now = clock()
    let delay = LockDelays.Delay(
      key: .exact(key), end: now &+ UInt64(min(duration, LockDelays.durationMax).nanoseconds))
    tables[Schemas.lockDelays].add(delay, now: now, owner: owner)
  }
}

extension StateSnapshot {
  func isLockDelayed(_ key: String, now: UInt64) -> Bool {
    guard let delay = tables[Schemas.lockDelays].delays.value(.exact(key)) else { return false }
    return now < delay.end
  }
}

extension WriteContext {
  @Sendable func isLockDelayed(_ key: String) -> Bool { state.isLockDelayed(key, now: clock()) }
}
