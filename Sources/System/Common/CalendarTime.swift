#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// An instant in UTC, split into calendar fields.
package struct CalendarTime {
  private var fields = tm()

  package init(unixSeconds: Int64) {
    // Beyond a billion years, the year would overflow its field.
    var seconds = time_t(min(max(unixSeconds, -(1 << 55)), 1 << 55))
    gmtime_r(&seconds, &fields)
  }

  /// The seconds since 1970. A field beyond its range carries over, so February 30 is a day in March.
  package static func unixSeconds(year: Int16, month: Int16, day: Int16, hour: Int16, minute: Int16, second: Int16)
    -> Int64
  {
    // Darwin refuses years before 1900, but the calendar repeats every 400 years, which have 146,097 days.
    var fields = tm()
    (fields.tm_year, fields.tm_mon, fields.tm_mday) = (Int32(year) + 2000 - 1900, Int32(month) - 1, Int32(day))
    (fields.tm_hour, fields.tm_min, fields.tm_sec) = (Int32(hour), Int32(minute), Int32(second))
    return Int64(timegm(&fields)) - 5 * 146_097 * 86_400
  }

  package var year: Int { Int(fields.tm_year) + 1900 }
  /// The month, counted from 1 like the day.
  package var month: Int { Int(fields.tm_mon) + 1 }
  package var day: Int { Int(fields.tm_mday) }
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
