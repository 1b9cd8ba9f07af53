import ProconsulSystem

/// The value of the `Date` header (RFC 9110 section 5.6.7), computed once per second.
package struct HTTPDate {
  private var second: Int = -1
  private(set) var text: [UInt8] = []

  /// The text for now.
  mutating func refresh() {
    let now = Platform.coarseRealSeconds()
    if now != second {
      second = now
      text = Self.format(unixSeconds: now)
    }
  }

  /// `Sun, 06 Nov 1994 08:49:37 GMT`
  package static func format(unixSeconds: Int) -> [UInt8] {
    Array(CalendarTime(unixSeconds: Int64(unixSeconds)).formatted("%a, %d %b %Y %H:%M:%S GMT").utf8)
  }
}
