import Model

/// The key of a row in an index.
package typealias Key = [UInt8]

extension [UInt8] {
  /// A key of several strings, ignoring case. Every part except an open last one is terminated, so that the keys of `("a",
  /// "bc")` and `("ab", "c")` differ, and the closed key of some parts is a prefix of all keys that start with them.
  ///
  /// A zero byte terminates a part; a zero within a part is followed by 0xFF, which never starts a string in UTF-8.
  package static func of(
    _ first: String, _ second: String? = nil, _ third: String? = nil, _ fourth: String? = nil, closed: Bool = false
  ) -> Key {
    var key = Key()
    func length(_ part: String?) -> Int { part?.utf8.count ?? 0 }
    key.reserveCapacity(first.utf8.count + length(second) + length(third) + length(fourth) + 4)
    key.append(folded: first)
    if let second { key.append(next: second) }
    if let third { key.append(next: third) }
    if let fourth { key.append(next: fourth) }
    if closed { key.append(0) }
    return key
  }

  private mutating func append(next part: String) {
    append(0)
    append(folded: part)
  }

  private mutating func append(folded text: String) {
    let start = count
    for byte in text.utf8 {
      if byte >= 0x80 {
        removeSubrange(start...)
        return appendEscaped(text.lowercased())
      }
      append(byte &- 0x41 < 26 ? byte | 0x20 : byte)
      if byte == 0 { append(0xFF) }
    }
  }

  private mutating func appendEscaped(_ text: String) {
    for byte in text.utf8 {
      append(byte)
      if byte == 0 { append(0xFF) }
    }
  }

  /// The key of an IP address, in any notation; nil for other strings. No such key is a prefix of another.
  package static func ofAddress(_ text: String) -> Key? {
    guard !text.isEmpty, let bytes = IPAddress(text)?.bytes else { return nil }
    return [UInt8(truncatingIfNeeded: bytes.count)] + bytes
  }

  /// The key of a case-sensitive string: its bytes, so that a prefix may end anywhere.
  package static func exact(_ text: String) -> Key { text.wireBytes }
}
