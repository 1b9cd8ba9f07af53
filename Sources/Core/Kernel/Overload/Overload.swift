import Basics
import Logging
import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// Overload protection (`limits.overload`); see docs/reference/limits.md.
package final class Overload: Sendable {
  package enum Work: String, CaseIterable, Sendable {
    case reads, writes, watches, proxies
  }

  package struct Limits: Sendable {
    package var delayMax: GoDuration
    package var watchesMax: Int
    package var proxiesMax: Int

    /// - Parameter memory: bytes that the process may use; it determines the limits that are 0.
    package init(delayMax: GoDuration, watchesMax: Int, proxiesMax: Int, memory: Int) {
      self.delayMax = delayMax
      self.watchesMax = watchesMax > 0 ? watchesMax : max(memory / (16 << 10), 4096)
      self.proxiesMax = proxiesMax > 0 ? proxiesMax : max(memory / (256 << 10), 256)
    }
  }

  /// Nanoseconds between two log lines about the same kind of work.
  private static let logInterval: UInt64 = 10_000_000_000

  package let limits: Limits
  private let logger: Logger
  private let window: Mutex<WriteWindow>
  private let watches = Atomic(0)
  private let loops = Mutex<[ObjectIdentifier: LoopLoad]>([:])
  private let loggedAt = Mutex<[Work: UInt64]>([:])
  private let refusals = Dictionary(
    uniqueKeysWithValues: Work.allCases.map { work in
      let labels = [MetricLabel("work", work.rawValue)]
      return (
        work,
        MetricsRegistry.shared.declaredCounter(
          "overload.refused", labels, help: "Requests refused because of overload.")
      )
    })

  package init(_ limits: Limits, logger: Logger) {
    self.limits = limits
    self.logger = logger
    window = Mutex(WriteWindow(delayMax: UInt64(clamping: limits.delayMax.nanoseconds)))
  }

  /// - Parameter carriesRaft: whether the loop also receives Raft messages, which tolerate only a quarter of the delay.
  package func load(of loop: any EventLoop, carriesRaft: Bool = false) -> LoopLoad {
    loops.withLock { loops in
      let delayMax = UInt64(clamping: limits.delayMax.nanoseconds) / (carriesRaft ? 4 : 1)
      let load =
        loops[ObjectIdentifier(loop)] ?? LoopLoad(loop, delayMax: delayMax) { [weak self] in self?.refused(.reads) }
      loops[ObjectIdentifier(loop)] = load
      return load
    }
  }

  /// - Returns: what `writeFinished` needs; nil if the write is refused.
  package func admitWrite() -> (place: Int, start: UInt64)? {
    guard let place = window.withLock({ $0.admit() }) else {
      refused(.writes)
      return nil
    }
    return (place, MonotonicClock.now())
  }

  package func writeFinished(_ write: (place: Int, start: UInt64)) {
    let time = MonotonicClock.now() &- write.start
    window.withLock { $0.finished(place: write.place, after: time) }
  }

  /// Whether a blocking HTTP request may start; if so, call `watchEnded` afterwards.
  package func admitWatch() -> Bool {
    guard admitsWatch(beside: watches.load(ordering: .relaxed)) else { return false }
    watches.add(1, ordering: .relaxed)
    return true
  }

  package func watchEnded() { watches.subtract(1, ordering: .relaxed) }

  package func admitsWatch(beside others: Int) -> Bool {
    if others >= limits.watchesMax { refused(.watches) }
    return others < limits.watchesMax
  }

  package func admitsProxy(beside others: Int) -> Bool {
    if others >= limits.proxiesMax { refused(.proxies) }
    return others < limits.proxiesMax
  }

  package func refused(_ work: Work) {
    refusals[work]?.increment()
    let now = MonotonicClock.now()
    let isDue = loggedAt.withLock { times in
      if let last = times[work], now < last + Self.logInterval { return false }
      times[work] = now
      return true
    }
    if isDue {
      logger.warning("overloaded, refusing \(work.rawValue); `consul operator requests` lists the busiest clients")
    }
  }
}

/// Measures how far one event loop is behind, and refuses reads by `FairShare`. An idle loop has no timer.
package final class LoopLoad: NIOScheduledCallbackHandler, Sendable {
  // Sendable so that its timer can capture it: everything here is used on `loop` only.

  /// The state that only the event loop may access.
  private final class Confined {
    var share: FairShare
    /// When the current round ends; nil between rounds.
    var roundEnd: NIODeadline?

    init(share: FairShare) {
      self.share = share
    }
  }

  private let loop: any EventLoop
  private let refused: @Sendable () -> Void
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  fileprivate init(_ loop: any EventLoop, delayMax: UInt64, refused: @escaping @Sendable () -> Void) {
    self.loop = loop
    self.refused = refused
    box = .makeBoxSendingValue(Confined(share: FairShare(delayMax: delayMax)), eventLoop: loop)
  }

  /// Runs a read unless its caller has had its share.
  ///
  /// - Returns: whether it ran.
  package func run(for caller: @autoclosure () -> Int, _ read: () -> Void) -> Bool {
    let confined = confined
    if confined.roundEnd == nil { beginRound() }
    guard confined.share.isOverloaded else {
      read()
      return true
    }
    let caller = caller()
    guard confined.share.admits(caller) else {
      refused()
      return false
    }
    let start = MonotonicClock.now()
    read()
    confined.share.charge(caller, MonotonicClock.now() &- start)
    return true
  }

  private func beginRound() {
    let end = loop.now + .nanoseconds(Int64(confined.share.delayMax / 10))
    confined.roundEnd = end
    // A callback is cheaper than a task, which allocates a promise; on a quiet agent, every request starts a round.
    // Scheduling fails only on a stopped loop.
    _ = try? loop.scheduleCallback(at: end, handler: self)
  }

  package func handleScheduledCallback(eventLoop: some EventLoop) {
    guard let end = confined.roundEnd.take() else { return }
    confined.share.roundEnded(lateBy: UInt64(clamping: (loop.now - end).nanoseconds))
  }
}
