/// The HTTP header `Retry-After` (RFC 9110, section 10.2.3).
package enum RetryAfter {
  /// - Parameters:
  ///   - text: seconds, or a date such as `Sun, 06 Nov 1994 08:49:37 GMT`.
  ///   - now: seconds since 1970.
  package static func delay(_ text: String, now: Int64) -> Duration? {
    if let seconds = UInt32(text) { return .seconds(seconds) }
    let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
    let words = text.split(separator: " ")
    guard words.count == 6, let month = months.firstIndex(of: words[2]),
      let date = Timestamp("\(words[3])-\(month < 9 ? "0" : "")\(month + 1)-\(words[1])T\(words[4])Z")
    else { return nil }
    return .seconds(max(date.unixSeconds - now, 0))
  }
}
