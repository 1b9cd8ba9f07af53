import Basics
import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulLocalAgent

@Suite struct SyncScheduleTests {
  private static let second: UInt64 = 1_000_000_000

  /// A schedule with a clock; random values are always the middle.
  private struct Clock {
    var schedule = SyncSchedule()
    var now: UInt64 = 0
    var clusterSize = 1

    mutating func step(_ event: SyncSchedule.Event, after seconds: UInt64 = 0) -> [SyncSchedule.Effect] {
      now += seconds * SyncScheduleTests.second
      return schedule.step(event, now: now, clusterSize: clusterSize) { $0 / 2 }
    }
  }

  @Test("a full sync runs at the start, then after the interval")
  func regular() {
    var clock = Clock()
    #expect(clock.step(.started) == [.compareAll(periodic: false)])
    #expect(clock.step(.finished(success: true), after: 1) == [.wake(at: 91 * Self.second)])
    #expect(clock.step(.timer, after: 90) == [.compareAll(periodic: true)])
    #expect(clock.step(.finished(success: true)) == [.wake(at: 151 * Self.second)])
  }

  @Test(
    "agents that were made to sync together spread out again",
    arguments: [SyncSchedule.Event.serversAvailable, .denied])
  func spreading(event: SyncSchedule.Event) {
    var random = SeededRandom(seed: TestSeed.value)
    var agentsPerTenSeconds = [Int](repeating: 0, count: 6)
    for _ in 0..<600 {
      var schedule = SyncSchedule()
      var now: UInt64 = 0
      /// Moves the clock to the timer, if the step sets one.
      func step(_ event: SyncSchedule.Event, waits: Bool = true) {
        let effects = schedule.step(event, now: now, clusterSize: 5) { .random(in: 0..<$0, using: &random) }
        if waits, case .wake(let time) = effects.last { now = time }
      }
      step(.started)
      step(.finished(success: true), waits: false)
      step(event)
      for _ in 0..<3 {
        step(.timer)
        step(.finished(success: true))
      }
      agentsPerTenSeconds[Int(now / (10 * Self.second) % 6)] += 1
    }
    #expect(agentsPerTenSeconds.allSatisfy { (50...150).contains($0) }, "\(agentsPerTenSeconds)")
  }

  @Test("what was denied is tried again soon, then ever less often, and soon again once all went well")
  func denials() {
    var clock = Clock()
    _ = clock.step(.started)
    for halfSeconds: UInt64 in [3, 6, 12, 24, 48, 96, 180, 120] {
      #expect(clock.step(.denied) == [])
      let due = clock.now + halfSeconds * Self.second / 2
      #expect(clock.step(.finished(success: true)) == [.wake(at: due)])
      clock.now = due
      #expect(clock.step(.timer) == [.compareAll(periodic: halfSeconds >= 120)])
    }
    #expect(clock.step(.finished(success: true)) == [.wake(at: clock.now + 60 * Self.second)])
    #expect(clock.step(.denied) == [.wake(at: clock.now + 3 * Self.second / 2)])
  }

  @Test("a first full sync that may not read the catalog yet is repeated soon")
  func deniedRead() {
    var clock = Clock()
    _ = clock.step(.started)
    _ = clock.step(.denied)
    #expect(clock.step(.finished(success: false)) == [.wake(at: 3 * Self.second / 2)])
  }

  @Test("the interval is configurable, within the range of the clock")
  func configured() {
    var clock = Clock(schedule: SyncSchedule(interval: .seconds(10)))
    _ = clock.step(.started)
    #expect(clock.step(.finished(success: true)) == [.wake(at: 15 * Self.second)])
    clock = Clock(schedule: SyncSchedule(interval: GoDuration(nanoseconds: .max)))
    clock.clusterSize = 100_000
    _ = clock.step(.started)
    guard case .wake(let time) = clock.step(.finished(success: true)).first else {
      Issue.record("no further effects")
      return
    }
    #expect(time > 1000 * 3600 * Self.second)
  }

  @Test("a change is synced immediately, or after the current round")
  func changes() {
    var clock = Clock()
    _ = clock.step(.started)
    _ = clock.step(.finished(success: true))
    let timer = SyncSchedule.Effect.wake(at: 90 * Self.second)
    #expect(clock.step(.changed) == [.sendChanges, timer])
    #expect(clock.step(.changed) == [timer])
    #expect(clock.step(.changed) == [timer])
    #expect(clock.step(.finished(success: true)) == [.sendChanges, timer])
    #expect(clock.step(.finished(success: true)) == [timer])
  }

  @Test("before the first successful full sync no changes are sent, and it is retried")
  func noServers() {
    var clock = Clock()
    _ = clock.step(.started)
    let retry = SyncSchedule.Effect.wake(at: 1_500_000_000)
    #expect(clock.step(.finished(success: false)) == [retry])
    #expect(clock.step(.changed) == [retry])
    #expect(clock.step(.serversAvailable) == [.compareAll(periodic: false)])
    #expect(clock.step(.finished(success: true)) == [.wake(at: 90 * Self.second)])
  }

  @Test("a change that fails is sent again soon, and then after the retry interval", arguments: [1, 5000])
  func retries(size: Int) {
    var clock = Clock(clusterSize: size)
    _ = clock.step(.started)
    _ = clock.step(.finished(success: true))
    _ = clock.step(.changed)
    #expect(clock.step(.finished(success: false)) == [.wake(at: 375_000_000)])
    #expect(clock.step(.timer, after: 2) == [.compareAll(periodic: false)])
    #expect(clock.step(.finished(success: false)) == [.wake(at: 24_500_000_000)])
    #expect(clock.step(.timer, after: 23) == [.compareAll(periodic: false)])
  }

  @Test(
    "full syncs that keep failing back off, further in a large cluster, and from a shorter delay before the first success",
    arguments: [
      (128, true, [15, 15, 15]), (5000, true, [15, 30, 60, 105, 105]), (128, false, [1, 2, 4, 8, 15, 15]),
      (5000, false, [7, 14, 28, 56, 105, 105]),
    ])
  func failingComparisons(size: Int, hasSynced: Bool, delays: [Int]) {
    var clock = Clock(clusterSize: size)
    _ = clock.step(.started)
    if hasSynced {
      _ = clock.step(.finished(success: true))
      #expect(clock.step(.timer, after: 1000) == [.compareAll(periodic: true)])
    }
    for delay in delays {
      let due = clock.now + UInt64(delay) * Self.second * 3 / 2
      #expect(clock.step(.finished(success: false)) == [.wake(at: due)])
      clock.now = due
      #expect(clock.step(.timer) == [.compareAll(periodic: false)])
    }
  }

  @Test("a rejected node retries with backoff, and syncs no changes meanwhile")
  func refused() {
    var clock = Clock()
    _ = clock.step(.started)
    _ = clock.step(.finished(success: true))
    _ = clock.step(.changed)
    for delay in [1, 2, 4, 8, 15, 15] {
      let next = SyncSchedule.Effect.wake(at: clock.now + UInt64(delay) * Self.second * 3 / 2)
      #expect(clock.step(.refused) == [next])
      #expect(clock.step(.changed) == [next])
      #expect(clock.step(.timer, after: 23) == [.compareAll(periodic: false)])
    }
    _ = clock.step(.finished(success: true))
    #expect(clock.step(.changed).first == .sendChanges)
    #expect(clock.step(.refused) == [.wake(at: clock.now + Self.second * 3 / 2)])
  }

  @Test("after a leader election, the agents spread their full syncs")
  func newLeader() {
    var clock = Clock()
    _ = clock.step(.started)
    _ = clock.step(.finished(success: true))
    #expect(clock.step(.serversAvailable, after: 10) == [.wake(at: 11_500_000_000)])
    #expect(clock.step(.timer, after: 2) == [.compareAll(periodic: true)])
  }

  @Test(
    "thousands of agents spread their full syncs further, except those with unsent changes", arguments: [false, true])
  func newLeaderOfManyAgents(hasFailed: Bool) {
    var clock = Clock(clusterSize: 5000)
    _ = clock.step(.started)
    _ = clock.step(.finished(success: true))
    #expect(clock.step(.timer, after: 1000) == [.compareAll(periodic: true)])
    _ = clock.step(.finished(success: !hasFailed))
    #expect(clock.step(.serversAvailable) == [.wake(at: clock.now + (hasFailed ? 21 : 100) * Self.second / 2)])
  }

  @Test("nothing runs during a pause; pending work runs after the last one ends")
  func pauses() {
    var clock = Clock()
    #expect(clock.step(.paused) == [])
    #expect(clock.step(.paused) == [])
    #expect(clock.step(.started) == [])
    #expect(clock.step(.resumed) == [])
    #expect(clock.step(.resumed) == [.compareAll(periodic: false)])
  }

  @Test("nothing runs after a stop")
  func stopped() {
    var clock = Clock()
    _ = clock.step(.started)
    _ = clock.step(.stopped)
    #expect(clock.step(.finished(success: true)) == [])
    #expect(clock.step(.changed) == [])
    #expect(clock.step(.timer, after: 1000) == [])
  }

  @Test(
    "the times grow with the size of the cluster",
    arguments: [(1, 1), (128, 1), (129, 2), (256, 2), (257, 3), (512, 3), (513, 4), (1024, 4), (8192, 7)])
  func scale(size: Int, factor: UInt64) {
    #expect(SyncSchedule.scale(clusterSize: size) == factor)
    var clock = Clock(clusterSize: size)
    _ = clock.step(.started)
    #expect(clock.step(.finished(success: true)) == [.wake(at: factor * 90 * Self.second)])
  }
}
