import ProconsulSystem

/// The argument of `%START_TIME(…)%`: a format of `strftime`, in which `%3f` or `%E3f` are that many digits of the second's
/// fraction, and `%E3S` is the second with them. Times are in UTC.
struct TimeFormat {
  /// Each text is followed by that many digits.
  private var pieces: [(format: String, digits: Int)] = []

  init(_ format: String) {
    var rest = format[...]
    var text = ""
    while let match = rest.firstMatch(of: /%%|%s|%E?([1-9]?)f|%E([1-9])S/) {
      text += rest[..<match.range.lowerBound]
      rest = rest[match.range.upperBound...]
      if let digits = match.1 ?? match.2 {
        pieces.append((match.2 == nil ? text : text + "%S.", Int(digits) ?? 9))
        text = ""
      } else if match.0 == "%s" {
        // `strftime` would take the time for a local one.
        pieces.append((text, Self.unixSeconds))
        text = ""
      } else {
        text += match.0
      }
    }
    pieces.append((text + rest, 0))
  }

  /// In place of a number of digits.
  private static let unixSeconds = -1

  func text(unixNanoseconds: Int64) -> String {
    let seconds = unixNanoseconds / 1_000_000_000
    let time = CalendarTime(unixSeconds: seconds)
    let fraction = String(1_000_000_000 + max(unixNanoseconds, 0) % 1_000_000_000).dropFirst()
    var result = ""
    for (format, digits) in pieces {
      result += time.formatted(format)
      result += digits == Self.unixSeconds ? String(seconds) : String(fraction.prefix(digits))
    }
    return result
  }
}
