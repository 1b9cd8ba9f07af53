import Model

/// The `key=value` pairs of a query, in the order written. Spaces separate pairs and may surround `=`. A key or value with a
/// space, `=`, `"` or `\` stands in double quotes, with backslash escapes.
///
/// Errors name positions and never quote the text: where the syntax is wrong, any word may be part of a secret.
struct QueryPairs: Sendable {
  private(set) var pairs: [(key: String, value: String)] = []

  init(_ text: String) throws(DiscoveryError) {
    var rest = text.unicodeScalars[...].drop(while: Self.isSpace)
    while !rest.isEmpty {
      let place = "pair \(pairs.count + 1)"
      guard let key = try Self.word(&rest, place), !key.isEmpty else {
        throw DiscoveryError("\(place) has no key: write key=value, and put a value with = in double quotes")
      }
      rest = rest.drop(while: Self.isSpace)
      guard rest.popFirst() == "=" else {
        throw DiscoveryError("\(place) has no =: write key=value, and put a value with spaces in double quotes")
      }
      rest = rest.drop(while: Self.isSpace)
      guard let value = try Self.word(&rest, place) else {
        throw DiscoveryError("\(place) has no value: add one, or remove the key")
      }
      guard rest.first.map(Self.isSpace) ?? true else {
        throw DiscoveryError(#"the value of \#(place) is missing or contains =, " or \: put it in double quotes"#)
      }
      if let earlier = pairs.firstIndex(where: { $0.key == key }) {
        throw DiscoveryError("\(place) repeats the key of pair \(earlier + 1): remove one of them")
      }
      pairs.append((key, value))
      rest = rest.drop(while: Self.isSpace)
    }
  }

  subscript(key: String) -> String? { pairs.first { $0.key == key }?.value }

  /// A key or value as it is written in a query.
  static func written(_ word: String) -> String {
    !word.isEmpty && word.unicodeScalars.allSatisfy(isPlain) ? word : word.goQuoted
  }

  private typealias Text = String.UnicodeScalarView.SubSequence

  private static func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.isWhitespace }

  private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
    !isSpace(scalar) && scalar != "=" && scalar != "\"" && scalar != "\\"
  }

  /// Consumes a plain or quoted word; nil if there is none.
  private static func word(_ rest: inout Text, _ place: String) throws(DiscoveryError) -> String? {
    guard rest.first == "\"" else {
      let plain = rest.prefix(while: isPlain)
      rest = rest[plain.endIndex...]
      return plain.isEmpty ? nil : String(plain)
    }
    rest.removeFirst()
    var word = ""
    while let scalar = rest.popFirst() {
      if scalar == "\"" { return word }
      guard let meant = scalar == "\\" ? escaped(&rest) : scalar else {
        throw DiscoveryError(#"\#(place) has an invalid escape: write a backslash as \\"#)
      }
      word.unicodeScalars.append(meant)
    }
    throw DiscoveryError("\(place) has no closing quote: add one")
  }

  private static let escapes: [Unicode.Scalar: Unicode.Scalar] = [
    "\"": "\"", "\\": "\\", "n": "\n", "r": "\r", "t": "\t", "a": "\u{7}", "b": "\u{8}", "v": "\u{B}", "f": "\u{C}",
  ]
  private static let hexadecimalDigits: [Unicode.Scalar: Int] = ["x": 2, "u": 4, "U": 8]

  /// Consumes what follows a backslash.
  private static func escaped(_ rest: inout Text) -> Unicode.Scalar? {
    guard let letter = rest.popFirst() else { return nil }
    guard let count = hexadecimalDigits[letter] else { return escapes[letter] }
    let digits = rest.prefix(count)
    rest = rest[digits.endIndex...]
    guard digits.count == count, digits.allSatisfy(\.properties.isASCIIHexDigit),
      let code = UInt32(String(digits), radix: 16)
    else { return nil }
    // `\x` names a byte, which is a character only in ASCII.
    return letter == "x" && code > 0x7F ? nil : Unicode.Scalar(code)
  }
}
