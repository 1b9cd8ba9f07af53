import Basics
import NIOCore
import Synchronization

/// Limits how many configurations are built per second, across all proxies (`xds.update_max_per_second`).
final class UpdatePace: Sendable {
  /// An hour, in nanoseconds.
  private static let delayMax: UInt64 = 3_600_000_000_000

  private let loop: any EventLoop
  private let bucket: Mutex<TokenBucket>

  init(_ rate: Double, on loop: any EventLoop) {
    self.loop = loop
    bucket = Mutex(Self.bucket(rate))
  }

  private static func bucket(_ rate: Double) -> TokenBucket {
    TokenBucket(rate: rate, burst: min(rate / 10, 1000).rounded(.down), now: 0)
  }

  /// 0 or less means no limit.
  var rate: Double {
    get { bucket.withLock { $0.rate } }
    set { bucket.withLock { if $0.rate != newValue { $0 = Self.bucket(newValue) } } }
  }

  /// Runs `work` as soon as the limit allows.
  func run(_ work: @escaping @Sendable () -> Void) {
    let now = NIODeadline.now().uptimeNanoseconds
    let delay = bucket.withLock { $0.rate > 0 ? $0.reserve(now: now, waitMax: Self.delayMax) : 0 }
    if delay == 0 { return work() }
    loop.scheduleTask(in: .nanoseconds(Int64(delay ?? Self.delayMax)), work)
  }
}
