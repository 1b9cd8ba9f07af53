import Model

// Values that ProtoJSON writes as strings.

/// A duration: whole seconds, and nanoseconds with the same sign.
package struct EnvoyDuration {
  /// About 10,000 years, the limit of `google.protobuf.Duration`.
  static let limit: Int64 = 315_576_000_000

  var seconds: Int64 = 0
  var nanoseconds: Int32 = 0

  package init(seconds: Int64, nanoseconds: Int32) {
    self.seconds = seconds
    self.nanoseconds = nanoseconds
  }

  /// Reads `90s`, `0.25s` or `-1s`; nil for anything else.
  init?(_ text: String) {
    var rest = text.utf8[...]
    let isNegative = rest.first == UInt8(ascii: "-")
    if isNegative { rest.removeFirst() }
    guard rest.popLast() == UInt8(ascii: "s") else { return nil }
    let parts = rest.split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
    guard let whole = parts.first, whole.allSatisfy(\.isASCIIDigit), let seconds = Int64(Substring(whole)),
      seconds <= Self.limit
    else { return nil }
    if parts.count > 1 {
      let fraction = parts[1]
      guard (1...9).contains(fraction.count), fraction.allSatisfy(\.isASCIIDigit) else { return nil }
      for place in 0..<9 {
        let digit = place < fraction.count ? fraction[fraction.index(fraction.startIndex, offsetBy: place)] - 0x30 : 0
        nanoseconds = nanoseconds * 10 + Int32(digit)
      }
    }
    self.seconds = isNegative ? -seconds : seconds
    if isNegative { nanoseconds = -nanoseconds }
  }

  package var text: String {
    let sign = seconds < 0 || nanoseconds < 0 ? "-" : ""
    return "\(sign)\(seconds.magnitude)\(Self.fraction(nanoseconds.magnitude))s"
  }

  /// The fractional part, with zero, three, six or nine digits.
  static func fraction(_ nanoseconds: UInt32) -> String {
    if nanoseconds == 0 { return "" }
    var digits = String(String(1_000_000_000 + UInt64(nanoseconds)).dropFirst())
    while digits.hasSuffix("000") { digits.removeLast(3) }
    return "." + digits
  }
}

enum EnvoyTime {
  /// The years 1 to 9999, in seconds since 1970.
  static let range: ClosedRange<Int64> = -62_135_596_800...253_402_300_799
}

/// Names of fields have two forms: `stat_prefix` in protobuf, `statPrefix` in JSON.
enum FieldName {
  static func camelCase(_ name: String) -> String {
    var letters: [UInt8] = []
    var isStart = false
    for letter in name.utf8 {
      if letter != UInt8(ascii: "_") { letters.append(isStart && letter.isASCIILowercase ? letter - 0x20 : letter) }
      isStart = letter == UInt8(ascii: "_")
    }
    return String(decoding: letters, as: UTF8.self)
  }

  static func original(_ name: Substring) -> String {
    var letters: [UInt8] = []
    for letter in name.utf8 {
      if letter.isASCIIUppercase {
        letters += [UInt8(ascii: "_"), letter + 0x20]
      } else {
        letters.append(letter)
      }
    }
    return String(decoding: letters, as: UTF8.self)
  }
}

extension String {
  /// Decodes base64 in either alphabet, with or without padding; nil if it is invalid.
  var anyBase64: [UInt8]? { Base64.decode(unpadded: replacing("-", with: "+").replacing("_", with: "/")) }
}

extension Dynamic {
  /// The number in a string; any other value unchanged.
  var whole: Dynamic {
    guard case .string(let text) = self else { return self }
    if let number = Int64(text) { return .int(number) }
    if let number = UInt64(text) { return .uint(number) }
    return floatingPoint.map { .double($0) } ?? self
  }

  /// A number, or a string that holds one.
  var floatingPoint: Double? {
    switch self {
    case .int(let number): return Double(number)
    case .uint(let number): return Double(number)
    case .double(let number): return number
    case .string("NaN"): return .nan
    case .string("Infinity"): return .infinity
    case .string("-Infinity"): return -.infinity
    case .string(let text):
      // Swift also reads hexadecimal numbers and names.
      return text.utf8.allSatisfy { $0.isASCIIDigit || "+-.eE".utf8.contains($0) } ? Double(text) : nil
    default: return nil
    }
  }
}
