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

/// An instant in UTC, split into calendar fields.
package struct CalendarTime {
  private var fields = tm()

  package init(unixSeconds: Int64) {
    var seconds = time_t(unixSeconds)
    gmtime_r(&seconds, &fields)
  }

  package var year: Int { Int(fields.tm_year) + 1900 }
  /// The month, counted from 1 like the day.
  package var month: Int { Int(fields.tm_mon) + 1 }
  package var day: Int { Int(fields.tm_mday) }
  /// The day of the week, where 0 is Sunday.
  package var weekday: Int { Int(fields.tm_wday) }
  package var hour: Int { Int(fields.tm_hour) }
  package var minute: Int { Int(fields.tm_min) }
  package var second: Int { Int(fields.tm_sec) }

  /// - Parameter format: see strftime(3).
  package func formatted(_ format: String) -> String {
    var fields = fields
    var buffer = [CChar](repeating: 0, count: 64 + 16 * format.utf8.count)
    let length = strftime(&buffer, buffer.count, format, &fields)
    return buffer.withUnsafeBytes { String(decoding: $0.prefix(length), as: UTF8.self) }
  }
}
