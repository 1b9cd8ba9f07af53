/// Escapes user input for logs and terminals, where line breaks forge log lines, control characters move the cursor,
/// and bidirectional marks reorder text.
extension StringProtocol {
  /// Escapes such characters in JSON's syntax, so that JSON keeps its meaning.
  ///
  /// - Parameters:
  ///   - lineBreaks: whether line breaks are kept.
  ///   - tabs: whether tabs are kept.
  public func printable(lineBreaks: Bool = false, tabs: Bool = false) -> String {
    // Fast path for printable ASCII.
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

  /// Truncates untrusted input to `bytes` and appends its original length if it was longer.
  public func shortened(to bytes: Int) -> String {
    let length = utf8.count
    guard length > bytes else { return String(self) }
    var kept = Array(utf8.prefix(bytes + 1))
    // Cuts at a character boundary: continuation bytes are 10xxxxxx.
    while let last = kept.popLast(), last & 0xC0 == 0x80 {}
    return String(decoding: kept, as: UTF8.self) + "... (\(length) bytes)"
  }
}

extension Unicode.Scalar {
  /// Whether this is a control or formatting character. Joiners are exempt: they affect only their neighbors, and many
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

  /// `\n`, `\u001b`; a surrogate pair for characters beyond 16 bits.
  public var jsonEscape: String {
    switch self {
    case "\n": return "\\n"
    case "\r": return "\\r"
    case "\t": return "\\t"
    default:
      return UTF16.encode(self).map { units in
        units.map { "\\u" + String($0, radix: 16).leftPadded(to: 4) }.joined()
      } ?? ""
    }
  }
}
