import Basics
import Model

/// The rules for one type of named resource: a lookup finds the exact rule, or else the longest prefix. Names are compared as
/// the original bytes, since keys need not be UTF-8 and prefixes may end within a character.
///
/// Names are sorted by their bytes. The last entry that is not greater than a name leads to all its prefixes: each entry refers
/// to the next shorter prefix of its own name. Lookups allocate nothing.
struct RuleTable: Sendable {
  private struct Entry {
    let start: Int
    let end: Int
    /// Index of the rule in `outcomes`; -1 if there is none.
    var exact = -1
    var prefix = -1
    /// Index of the entry with the longest prefix rule whose name is a proper prefix of this one; -1 if there is none.
    var parent = -1
  }

  private var bytes: [UInt8] = []
  private var entries: [Entry] = []
  private var outcomes: [Outcome] = []

  /// The levels of a rule, and its index.
  struct Outcome: Sendable {
    var level: AccessLevel
    /// Index of the rule in the list passed to the table.
    var rule: Int
    /// The length of the rule's prefix in bytes, or the maximum for an exact rule.
    var specificity = Int.max
    /// The length of the prefix as written, in bytes. `specificity` is its length in lower case.
    var length = Int.max
    /// The rule's layer; see `ScopedRules`.
    var layer = 0
    var isGlob = false
  }

  /// One rule to add.
  struct Item {
    var name: String
    var isPrefix: Bool
    var outcome: Outcome
  }

  /// - Parameter items: at most one per name and type (exact or prefix).
  init(_ items: [Item] = []) {
    // By bytes: canonically equivalent Unicode strings are different names.
    var byName: [[UInt8]: (exact: Int, prefix: Int)] = [:]
    for item in items {
      outcomes.append(item.outcome)
      if item.isPrefix {
        byName[item.name.wireBytes, default: (-1, -1)].prefix = outcomes.count - 1
      } else {
        byName[item.name.wireBytes, default: (-1, -1)].exact = outcomes.count - 1
      }
    }
    let names = byName.keys.sorted { $0.lexicographicallyPrecedes($1) }
    // The prefixes of the current name, shortest first.
    var path: [Int] = []
    for name in names {
      let start = bytes.count
      bytes += name
      var entry = Entry(start: start, end: bytes.count)
      if let found = byName[name] {
        entry.exact = found.exact
        entry.prefix = found.prefix
      }
      while let last = path.last, !isPrefix(last, of: name) { path.removeLast() }
      entry.parent = path.last ?? -1
      if entry.prefix >= 0 { path.append(entries.count) }
      entries.append(entry)
    }
  }

  private func isPrefix(_ place: Int, of name: [UInt8]) -> Bool {
    name.starts(with: bytes[entries[place].start..<entries[place].end])
  }

  // MARK: Lookups

  /// The rule that decides about a name; nil if none matches.
  func outcome(for name: String) -> Outcome? {
    if entries.isEmpty { return nil }
    return name.withWireBytes { find($0) }
  }

  private func find(_ name: UnsafeRawBufferPointer) -> Outcome? {
    bytes.withUnsafeBufferPointer { bytes in
      var place = firstAbove(name, bytes) - 1
      guard place >= 0 else { return nil }
      let entry = entries[place]
      if entry.exact >= 0, entry.end - entry.start == name.count, Self.starts(name, with: entry, bytes) {
        return outcomes[entry.exact]
      }
      while place >= 0 {
        let entry = entries[place]
        if entry.prefix >= 0, Self.starts(name, with: entry, bytes) { return outcomes[entry.prefix] }
        place = entry.parent
      }
      return nil
    }
  }

  /// The first entry whose name is greater than `name`.
  private func firstAbove(_ name: UnsafeRawBufferPointer, _ bytes: UnsafeBufferPointer<UInt8>) -> Int {
    entries.partitionPoint { Self.isAbove($0, name, bytes) }
  }

  private static func isAbove(
    _ entry: Entry, _ name: UnsafeRawBufferPointer, _ bytes: UnsafeBufferPointer<UInt8>
  ) -> Bool {
    let count = min(entry.end &- entry.start, name.count)
    for index in 0..<count {
      let byte = bytes[entry.start &+ index]
      if byte != name[index] { return byte > name[index] }
    }
    return entry.end &- entry.start > name.count
  }

  private static func starts(
    _ name: UnsafeRawBufferPointer, with entry: Entry, _ bytes: UnsafeBufferPointer<UInt8>
  ) -> Bool {
    guard entry.end &- entry.start <= name.count else { return false }
    for index in 0..<(entry.end &- entry.start) where bytes[entry.start &+ index] != name[index] { return false }
    return true
  }

  // MARK: Prefixes

  /// Whether all of `outcomes(under:)` meet a condition.
  func allSatisfy(under prefix: String, _ condition: (Outcome) -> Bool) -> Bool {
    prefix.withWireBytes { name in
      bytes.withUnsafeBufferPointer { bytes in
        // Entries with the prefix are adjacent, starting with the prefix itself.
        var place = max(firstAbove(name, bytes) - 1, 0)
        if place < entries.count, !Self.begins(entries[place], with: name, bytes) { place += 1 }
        while place < entries.count, Self.begins(entries[place], with: name, bytes) {
          let entry = entries[place]
          for rule in [entry.exact, entry.prefix] where rule >= 0 && !condition(outcomes[rule]) { return false }
          place += 1
        }
        return true
      }
    }
  }

  private static func begins(
    _ entry: Entry, with prefix: UnsafeRawBufferPointer, _ bytes: UnsafeBufferPointer<UInt8>
  ) -> Bool {
    entry.end - entry.start >= prefix.count
      && prefix.elementsEqual(UnsafeBufferPointer(rebasing: bytes[entry.start..<entry.start + prefix.count]))
  }

  /// All rules for names with this prefix.
  func outcomes(under prefix: String) -> [Outcome] {
    let prefix = prefix.wireBytes
    return entries.filter { bytes[$0.start..<$0.end].starts(with: prefix) }
      .flatMap { [$0.exact, $0.prefix] }.filter { $0 >= 0 }.map { outcomes[$0] }
  }

  /// The prefix rule for the longest prefix of `prefix`, including itself.
  func prefixOutcome(covering prefix: String) -> Outcome? {
    prefix.withWireBytes { name in
      bytes.withUnsafeBufferPointer { bytes in
        var place = firstAbove(name, bytes) - 1
        while place >= 0 {
          let entry = entries[place]
          if entry.prefix >= 0, Self.starts(name, with: entry, bytes) { return outcomes[entry.prefix] }
          place = entry.parent
        }
        return nil
      }
    }
  }
}
