import Basics
import Model
import NIOCore
import NIOPosix
import Synchronization
import ProconsulSystem

/// The threads for filters that take too long for an event loop. They have half of the cores and no other work, and callers take
/// turns, so a caller's expensive filters delay little but its own.
package enum FilterThreads {
  private static let queue = Mutex(FairQueue<@Sendable () -> Void>())
  private static let pool: NIOThreadPool = {
    let pool = NIOThreadPool(numberOfThreads: max(HostMachine.usableProcessors / 2, 1))
    pool.start()
    return pool
  }()

  /// - Parameters:
  ///   - overload: refuses the work of a caller whose earlier work has waited too long; nil admits everything.
  ///   - done: runs on `loop`, or at once for a refusal.
  package static func run<Value: Sendable>(
    for caller: some Hashable, _ overload: Overload?, on loop: any EventLoop,
    then done: @escaping @Sendable (Result<Value, ServerError>) -> Void,
    _ work: @escaping @Sendable () -> Result<Value, ServerError>
  ) {
    let job: @Sendable () -> Void = {
      let result = work()
      loop.execute { done(result) }
    }
    let key = caller.hashValue
    let delayMax = overload.map { UInt64(clamping: $0.limits.delayMax.nanoseconds) } ?? .max
    guard queue.withLock({ $0.add(job, for: key, delayMax: delayMax, now: MonotonicClock.now()) }) else {
      overload?.refused(.reads)
      return done(.failure(.overloaded(elsewhere: true)))
    }
    pool.submit { _ in queue.withLock { $0.next() }?() }
  }
}
