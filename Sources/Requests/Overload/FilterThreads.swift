import NIOCore
import NIOPosix

/// The threads for filters that take too long for an event loop. They have half of the cores and no other work, so expensive
/// filters delay only each other.
public enum FilterThreads {
  private static let pool: NIOThreadPool = {
    let pool = NIOThreadPool(numberOfThreads: max(System.coreCount / 2, 1))
    pool.start()
    return pool
  }()

  /// - Parameter done: runs on `loop`.
  public static func run<Value: Sendable>(
    on loop: any EventLoop, then done: @escaping @Sendable (Value) -> Void, _ work: @escaping @Sendable () -> Value
  ) {
    pool.submit { _ in
      let value = work()
      loop.execute { done(value) }
    }
  }
}
