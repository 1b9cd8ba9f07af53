import Basics

/// UUIDs (RFC 4122), as used for sessions, nodes and queries.
public enum Identifier {
  /// Sixteen random bytes as `8-4-4-4-12` hexadecimal digits.
  public static func random() -> String {
    var generator = SystemRandomNumberGenerator()
    return random(using: &generator)
  }

  public static func random(using generator: inout some RandomNumberGenerator) -> String {
    let high = generator.next()
    let low = generator.next()
    return text(digits: String(high, radix: 16).leftPadded(to: 16) + String(low, radix: 16).leftPadded(to: 16))
  }

  /// A deterministic UUID for a string, equal on all servers.
  public static func derived(from text: String) -> String {
    self.text(digits: Hexadecimal.text(BLAKE2b.digest(text, length: 16)))
  }

  /// Inserts the hyphens into 32 digits.
  public static func text(digits: String) -> String {
    var text = ""
    for (index, digit) in digits.enumerated() {
      if [8, 12, 16, 20].contains(index) { text.append("-") }
      text.append(digit)
    }
    return text
  }

  /// Whether `text` is formatted as a UUID: `8-4-4-4-12` hexadecimal digits.
  public static func isValid(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    guard bytes.count == 36 else { return false }
    return bytes.enumerated().allSatisfy { index, byte in
      [8, 13, 18, 23].contains(index) ? byte == UInt8(ascii: "-") : Hexadecimal.value(byte) != nil
    }
  }
}
