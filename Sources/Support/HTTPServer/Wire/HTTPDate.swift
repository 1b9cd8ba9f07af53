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

  private static let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
  private static let months = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
  ]

  /// `Sun, 06 Nov 1994 08:49:37 GMT`
  package static func format(unixSeconds: Int) -> [UInt8] {
    let time = CalendarTime(unixSeconds: Int64(unixSeconds))
    func two(_ value: Int) -> String { value < 10 ? "0\(value)" : "\(value)" }
    let date = "\(days[time.weekday % 7]), \(two(time.day)) \(months[(time.month - 1) % 12]) \(time.year)"
    return Array("\(date) \(two(time.hour)):\(two(time.minute)):\(two(time.second)) GMT".utf8)
  }
}
