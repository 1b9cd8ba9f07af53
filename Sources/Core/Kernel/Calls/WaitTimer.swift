import NIOCore
import Synchronization

/// The timer of a blocking query. Those that end at about the same time share one task of their event loop.
///
/// Cancelling a task searches all others of its loop, so with a task each, waking n queries would take n² steps.
package struct WaitTimer: Sendable {
  private struct Slot: Hashable {
    let loop: ObjectIdentifier
    let deadline: NIODeadline
  }

  private struct Group {
    let task: Scheduled<Void>
    var actions: [UInt64: @Sendable () -> Void] = [:]
  }

  private struct State {
    var groups: [Slot: Group] = [:]
    var lastNumber: UInt64 = 0
  }

  /// A timer is late by at most this fraction of its delay.
  static let precision: Int64 = 256

  private final class Shard: Sendable {
    let state = Mutex(State())
  }

  /// Chosen by the loop. All loops wake their queries at the same moment, and would queue at a single lock.
  private static let shards = (0..<256).map { _ in Shard() }

  private let shard: Shard
  private let slot: Slot
  private let number: UInt64

  /// - Parameter action: runs on `loop`, unless the timer is cancelled.
  package init(_ delay: TimeAmount, on loop: any EventLoop, _ action: @escaping @Sendable () -> Void) {
    let slot = Slot(loop: ObjectIdentifier(loop), deadline: Self.deadline(delay, after: loop.now))
    let shard = Self.shards[Int(UInt(bitPattern: slot.loop.hashValue) % UInt(Self.shards.count))]
    self.slot = slot
    self.shard = shard
    number = shard.state.withLock { state in
      state.lastNumber += 1
      if state.groups[slot] == nil {
        state.groups[slot] = Group(task: loop.scheduleTask(deadline: slot.deadline) { Self.fire(slot, in: shard) })
      }
      state.groups[slot]?.actions[state.lastNumber] = action
      return state.lastNumber
    }
  }

  /// Rounded up to a multiple of a power of two, on which timers of similar length meet.
  static func deadline(_ delay: TimeAmount, after now: NIODeadline) -> NIODeadline {
    let slack = UInt64(max(delay.nanoseconds / precision, 1))
    let step = UInt64(1) << (UInt64.bitWidth - 1 - slack.leadingZeroBitCount)
    return .uptimeNanoseconds(((now + delay).uptimeNanoseconds + step - 1) / step * step)
  }

  private static func fire(_ slot: Slot, in shard: Shard) {
    let actions = shard.state.withLock { $0.groups.removeValue(forKey: slot) }?.actions ?? [:]
    for (_, action) in actions.sorted(by: { $0.key < $1.key }) { action() }
  }

  /// An action that is due may still run.
  package func cancel() {
    // Both are released outside the lock.
    let (_, emptied) = shard.state.withLock { state in
      let action = state.groups[slot]?.actions.removeValue(forKey: number)
      return (action, state.groups[slot]?.actions.isEmpty == true ? state.groups.removeValue(forKey: slot) : nil)
    }
    emptied?.task.cancel()
  }
}
