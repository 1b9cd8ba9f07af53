#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

extension Platform {
  /// The time in seconds since 1970. It may lag by a few milliseconds on systems that have a cheaper, coarse clock.
  package static func coarseRealSeconds() -> Int {
    #if os(Linux)
      if SystemInterface.isLinux {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME_COARSE, &time)
        return time.tv_sec
      }
    #endif
    return realTime().seconds
  }
}
