import ProconsulSystem

/// An instant: seconds and nanoseconds since 0001-01-01T00:00:00Z, where zero means "unset", as in Go.
public struct Timestamp: Sendable, Hashable, Comparable {
  /// Seconds between year 1 and the Unix epoch.
  static let unixOffset: Int64 = 62_135_596_800

  public var seconds: Int64
  public var nanoseconds: Int32

  public init(seconds: Int64 = 0, nanoseconds: Int32 = 0) {
    self.seconds = seconds
    self.nanoseconds = nanoseconds
  }

  public init(unixSeconds: Int64, nanoseconds: Int32 = 0) {
    let (seconds, overflow) = unixSeconds.addingReportingOverflow(Self.unixOffset)
    self.init(seconds: overflow ? Int64.max : seconds, nanoseconds: nanoseconds)
  }

  public init(unixNanoseconds: Int64) {
    let (quotient, remainder) = unixNanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
    let borrow: Int64 = remainder < 0 ? 1 : 0
    self.init(unixSeconds: quotient - borrow, nanoseconds: Int32(remainder + borrow * 1_000_000_000))
  }

  public var isUnset: Bool { seconds == 0 && nanoseconds == 0 }
  public var unixSeconds: Int64 { seconds &- Self.unixOffset }

  /// The time since `other`, negative if that is later; clamped on overflow.
  public func since(_ other: Timestamp) -> GoDuration {
    let (seconds, overflow) = self.seconds.subtractingReportingOverflow(other.seconds)
    let (whole, tooFar) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
    if overflow || tooFar { return GoDuration(nanoseconds: self < other ? .min : .max) }
    let (nanoseconds, last) = whole.addingReportingOverflow(Int64(self.nanoseconds) - Int64(other.nanoseconds))
    return GoDuration(nanoseconds: last ? (self < other ? .min : .max) : nanoseconds)
  }

  public static func < (a: Timestamp, b: Timestamp) -> Bool {
    (a.seconds, a.nanoseconds) < (b.seconds, b.nanoseconds)
  }
}

extension Timestamp: CustomStringConvertible {
  /// RFC 3339 in UTC, with as many fractional digits as needed.
  public var description: String {
    let time = CalendarTime(unixSeconds: unixSeconds)
    // glibc's `%Y` writes no leading zeros.
    var text = String(time.year).leftPadded(to: 4) + time.formatted("-%m-%dT%H:%M:%S")
    if nanoseconds > 0 {
      var digits = String(nanoseconds).leftPadded(to: 9)
      while digits.hasSuffix("0") { digits.removeLast() }
      text += ".\(digits)"
    }
    return text + "Z"
  }

  /// RFC 850 in UTC: `Sunday, 06-Nov-94 08:49:37 GMT`, but with `UTC` at the end, as Go writes it.
  public var longText: String { CalendarTime(unixSeconds: unixSeconds).formatted("%A, %d-%b-%y %H:%M:%S UTC") }

  /// Reads RFC 3339 text. As in Go, the letters are upper case, there are no leap seconds, and a comma may precede the
  /// fraction.
  public init?(_ text: String) {
    guard var unixSeconds = Self.unixSeconds(exactly: String(text.prefix(19))) else { return nil }
    var rest = text.dropFirst(19)
    var nanoseconds: Int32 = 0
    if rest.first == "." || rest.first == "," {
      let digits = rest.dropFirst().prefix { $0.isASCII && $0.isNumber }
      guard !digits.isEmpty, let fraction = Int32((digits + "00000000").prefix(9)) else { return nil }
      nanoseconds = fraction
      rest = rest[digits.endIndex...]
    }
    if rest != "Z" {
      guard rest.first == "+" || rest.first == "-",
        let offset = Self.unixSeconds(exactly: "1970-01-01T\(rest.dropFirst()):00")
      else { return nil }
      unixSeconds += rest.first == "+" ? -offset : offset
    }
    // Timestamps are always written in UTC, where the year must still have four digits.
    guard (0...9999).contains(CalendarTime(unixSeconds: unixSeconds).year) else { return nil }
    self.init(unixSeconds: unixSeconds, nanoseconds: nanoseconds)
  }

  /// Reads `2006-01-02T15:04:05`. Only a text that would be written the same way counts, which settles its form and the
  /// range of each field.
  private static func unixSeconds(exactly text: String) -> Int64? {
    let parts = text.utf8.split { !$0.isASCIIDigit }.compactMap { Int16(Substring($0)) }
    guard parts.count == 6 else { return nil }
    let seconds = CalendarTime.unixSeconds(
      year: parts[0], month: parts[1], day: parts[2], hour: parts[3], minute: parts[4], second: parts[5])
    return Timestamp(unixSeconds: seconds).description == text + "Z" ? seconds : nil
  }
}

extension Timestamp: FieldValue {
  public var isEmptyValue: Bool { isUnset }
  public func encodeJSON(_ writer: inout JSONWriter, _ options: FieldOptions) { writer.string(description) }

  /// Go's binary form, version 1, in UTC (wire/messagepack.md, "Time").
  public func encode(_ writer: inout MessagePackWriter) {
    var bytes: [UInt8] = [1]
    withUnsafeBytes(of: seconds.bigEndian) { bytes.append(contentsOf: $0) }
    withUnsafeBytes(of: nanoseconds.bigEndian) { bytes.append(contentsOf: $0) }
    bytes.append(contentsOf: [0xFF, 0xFF])
    writer.binary(bytes)
  }

  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    let bytes = try reader.rawString()
    if bytes.isEmpty {
      self.init()
      return
    }
    guard bytes.count >= 15, bytes[0] == 1 || bytes[0] == 2 else { throw reader.mismatch("time") }
    let nanoseconds = Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: 9, as: Int32.self))
    self.init(
      seconds: Int64(bigEndian: bytes.loadUnaligned(fromByteOffset: 1, as: Int64.self)),
      nanoseconds: min(max(nanoseconds, 0), 999_999_999))
  }

  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    switch value {
    case .string(let text):
      guard let time = Timestamp(text) else {
        throw .invalid(path: context.path, reason: "parsing time \"\(text)\": not RFC 3339")
      }
      self = time
    case .null: self.init()
    default: throw context.mismatch(value, expected: "time.Time")
    }
  }
  public var selected: Selected { .string(description) }
  public static var shape: Shape { .hidden }
}

extension Timestamp {
  package func adding(_ duration: GoDuration) -> Timestamp {
    let (whole, part) = duration.nanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
    let total = Int64(nanoseconds) &+ part
    let carry: Int64 = total >= 1_000_000_000 ? 1 : total < 0 ? -1 : 0
    let (seconds, overflow) = self.seconds.addingReportingOverflow(whole &+ carry)
    return Timestamp(
      seconds: overflow ? Int64.max : seconds, nanoseconds: Int32(truncatingIfNeeded: total &- carry &* 1_000_000_000))
  }
}
