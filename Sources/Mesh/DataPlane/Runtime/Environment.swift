import Basics

/// A worker's access to the outside world, which tests replace. Monotonic time and timers come from its event loop.
struct Environment {
  var dialer: any Dialer = SocketDialer()
  /// Seeds every random choice of the worker.
  var seed = UInt64.random(in: 0 ... .max)
  /// Nanoseconds since 1970.
  var wallClock: () -> Int64 = { WallClock.nanoseconds }

  var unixSeconds: Int64 { wallClock() / 1_000_000_000 }
}
