/// Text of users on its way to people: into logs and onto terminals. What would not show but do something there is escaped:
/// ends of lines forge further ones, control characters move the cursor, marks of direction turn text around.
extension StringProtocol {
  /// The text with such characters escaped as JSON does it, so that text inside JSON stays what it was.
  ///
  /// - Parameters:
  ///   - lineBreaks: whether ends of lines are kept, for texts of several lines.
  ///   - tabs: whether tabs are kept.
  public func printable(lineBreaks: Bool = false, tabs: Bool = false) -> String {
    // Nearly every text is like this.
    if utf8.allSatisfy({ (0x20...0x7E).contains($0) }) { return String(self) }
    var text = ""
    text.reserveCapacity(utf8.count)
    for scalar in unicodeScalars {
      if !scalar.acts || (lineBreaks && scalar == "\n") || (tabs && scalar == "\t") {
        text.unicodeScalars.append(scalar)
      } else {
        text += scalar.jsonEscape
      }
    }
    return text
  }

  /// At most `bytes` of the text, followed by its real length if it was cut: for what callers can make as long as they like.
  public func shortened(to bytes: Int) -> String {
    let length = utf8.count
    guard length > bytes else { return String(self) }
    var kept = Array(utf8.prefix(bytes + 1))
    // Not within a character: the bytes that continue one are 10xxxxxx.
    while let last = kept.popLast(), last & 0xC0 == 0x80 {}
    return String(decoding: kept, as: UTF8.self) + "... (\(length) bytes)"
  }
}

extension Unicode.Scalar {
  /// Whether the character has an effect instead of a shape. Joiners have one, too, but only on their neighbours, and many
  /// languages need them.
  public var acts: Bool {
    if value < 0x7F { return value < 0x20 }
    if value < 0xA0 { return true }
    if value == 0x200C || value == 0x200D { return false }
    return switch properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator: true
    default: false
    }
  }

  /// `\n`, `\u001b`; two escapes for a character beyond the sixteen bits that one can name.
  public var jsonEscape: String {
    switch self {
    case "\n": return "\\n"
    case "\r": return "\\r"
    case "\t": return "\\t"
    default:
      return UTF16.encode(self).map { units in
        units.map { unit in
          let digits = String(unit, radix: 16)
          return "\\u" + String(repeating: "0", count: 4 - digits.utf8.count) + digits
        }.joined()
      } ?? ""
    }
  }
}
