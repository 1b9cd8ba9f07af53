import Model

/// The pattern of a `_glob` rule. `*` matches any bytes except `/`, and a final `**` matches any bytes.
///
/// Each part between slashes has at most one wildcard, so a name can match in only one way, and matching takes one
/// pass.
struct Glob: Sendable {
  private enum Wildcard { case none, withinPart, anything }

  private struct Part {
    var head: [UInt8]
    var wildcard = Wildcard.none
    var tail: [UInt8] = []
  }

  private static let slash = UInt8(ascii: "/")
  private static let star = UInt8(ascii: "*")

  private var parts: [Part] = []
  /// The number of bytes in the pattern that are not wildcards.
  let literalCount: Int

  /// Nil if a part has several wildcards, or if `**` is not at the end.
  init?(_ text: String) {
    let bytes = text.wireBytes
    literalCount = bytes.count { $0 != Self.star }
    let texts = bytes.split(separator: Self.slash, omittingEmptySubsequences: false)
    for (place, text) in texts.enumerated() {
      var part = Part(head: Array(text.prefix { $0 != Self.star }))
      let rest = text.dropFirst(part.head.count)
      if rest.elementsEqual([Self.star, Self.star]), place == texts.count - 1 {
        part.wildcard = .anything
      } else if !rest.isEmpty {
        part.wildcard = .withinPart
        part.tail = Array(rest.dropFirst())
        if part.tail.contains(Self.star) { return nil }
      }
      parts.append(part)
    }
  }

  /// Whether the pattern ends in `**`, and so matches every extension of a name that it matches.
  var isOpenEnded: Bool { parts.last?.wildcard == .anything }

  /// The number of bytes of the name that precede the pattern's trailing wildcard, or the whole length if there is no
  /// trailing wildcard; nil if the name does not match.
  func reach(in name: UnsafeRawBufferPointer) -> Int? {
    var start = 0
    for (place, part) in parts.enumerated() {
      let text = name[start...].prefix { $0 != Self.slash }
      if part.wildcard == .anything { return text.starts(with: part.head) ? start + part.head.count : nil }
      let isLast = place == parts.count - 1
      guard Self.matches(part, text), isLast == (text.endIndex == name.count) else { return nil }
      if isLast { return part.tail.isEmpty ? start + part.head.count : name.count }
      start = text.endIndex + 1
    }
    return nil
  }

  /// Whether the pattern matches at least one name with this prefix.
  func matchesSome(under prefix: UnsafeRawBufferPointer) -> Bool {
    var start = 0
    for part in parts {
      let text = prefix[start...].prefix { $0 != Self.slash }
      if text.endIndex == prefix.count {
        return part.head.starts(with: text) || (part.wildcard != .none && text.starts(with: part.head))
      }
      if part.wildcard == .anything { return text.starts(with: part.head) }
      guard Self.matches(part, text) else { return false }
      start = text.endIndex + 1
    }
    return false
  }

  private static func matches(_ part: Part, _ text: Slice<UnsafeRawBufferPointer>) -> Bool {
    if part.wildcard == .none { return text.elementsEqual(part.head) }
    return text.count >= part.head.count + part.tail.count && text.starts(with: part.head)
      && text.suffix(part.tail.count).elementsEqual(part.tail)
  }
}
