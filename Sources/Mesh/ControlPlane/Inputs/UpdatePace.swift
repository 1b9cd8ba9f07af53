import NIOCore
import ProconsulKernel
import Synchronization

/// Limits how many configurations are built per second, across all proxies (`xds.update_max_per_second`).
final class UpdatePace: Sendable {
  private struct State {
    var rate: Double
    var allowance: FetchAllowance
  }

  private let loop: any EventLoop
  private let state: Mutex<State>

  init(_ rate: Double, on loop: any EventLoop) {
    self.loop = loop
    state = Mutex(State(rate: rate, allowance: FetchAllowance(burst: Self.burst(rate), now: Self.now)))
  }

  private static var now: UInt64 { NIODeadline.now().uptimeNanoseconds }
  private static func burst(_ rate: Double) -> Int { Int(min(max(rate / 10, 1), 1000)) }

  var rate: Double {
    get { state.withLock { $0.rate } }
    set { state.withLock { $0.rate = newValue } }
  }

  /// Runs `work` as soon as the limit allows.
  func run(_ work: @escaping @Sendable () -> Void) {
    let delay = state.withLock { $0.allowance.take(rate: $0.rate, burst: Self.burst($0.rate), now: Self.now) }
    if delay == 0 { return work() }
    loop.scheduleTask(in: .nanoseconds(Int64(clamping: delay)), work)
  }
}
