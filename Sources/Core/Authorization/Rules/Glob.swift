import Model

/// The name of a `_glob` rule. `*` stands for any bytes but `/`, and `**` at the end for any bytes at all.
///
/// Each part between slashes has at most one wildcard. So a name matches in only one way, which takes one pass to find.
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
  /// The number of its bytes that are not wildcards.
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

  /// Whether it also matches whatever continues a name that it matches.
  var isOpenEnded: Bool { parts.last?.wildcard == .anything }

  /// How many bytes of the name precede the wildcard at the end, or all if there is none; nil if it does not match.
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

  /// Whether it matches any name that begins with these bytes.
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
