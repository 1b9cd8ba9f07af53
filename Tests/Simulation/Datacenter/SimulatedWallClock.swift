import Model
import Synchronization

@testable import ProconsulRaft

/// The wall clock of a machine: any time, and changed now and then.
final class SimulatedWallClock: Sendable {
  private let clock: VirtualClock
  private let offset = Mutex<Int64>(0)

  init(_ clock: VirtualClock) { self.clock = clock }

  /// - Parameter seconds: since 1970.
  func set(_ seconds: Int64) { offset.withLock { $0 = seconds - Int64(clock.now / 1_000_000_000) } }

  var now: WallTime {
    WallTime(
      seconds: offset.withLock { $0 } + Int64(clock.now / 1_000_000_000), nanoseconds: UInt32(clock.now % 1_000_000_000)
    )
  }

  var timestamp: Timestamp { Timestamp(unixSeconds: now.seconds, nanoseconds: Int32(now.nanoseconds)) }
}
