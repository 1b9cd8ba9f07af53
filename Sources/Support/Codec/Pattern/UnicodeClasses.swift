import Basics

/// The general categories, scripts and simple case folding of the version of Unicode that RE2 has. The standard library has
/// no scripts, and its version follows the toolchain.
enum UnicodeClasses {
  /// What `\p{…}` may name.
  static let named: [String: CharacterClass] = {
    var parts: [String: [ClosedRange<UInt32>]] = ["Any": CharacterClass.any.ranges]
    for (name, ranges) in classes(in: UnicodeTables.scripts) { parts[name] = ranges }
    for (name, ranges) in classes(in: UnicodeTables.categories) {
      parts[name] = ranges
      parts[String(name.prefix(1)), default: []] += ranges
    }
    return parts.mapValues(CharacterClass.init)
  }()

  /// Each character with each other one that differs from it only by case, in ascending order.
  private static let casePairs: [(code: UInt32, other: UInt32)] = {
    var pairs: [(code: UInt32, other: UInt32)] = []
    for entry in entries(of: UnicodeTables.cases) {
      let codes = sums(entry)
      for code in codes {
        for other in codes where other != code { pairs.append((code, other)) }
      }
    }
    return pairs.sorted { $0.code < $1.code }
  }()

  /// The other cases of the characters in a range.
  static func otherCases(in range: ClosedRange<UInt32>) -> ArraySlice<(code: UInt32, other: UInt32)> {
    let first = casePairs.partitionPoint { $0.code >= range.lowerBound }
    return casePairs[first...].prefix { $0.code <= range.upperBound }
  }

  static func isGroupName(_ scalar: UnicodeScalar) -> Bool {
    if scalar.isASCII { return CharacterClass.word.contains(scalar.value) }
    return ["L", "Nl", "Nd", "Mn", "Mc", "Pc"].contains { named[$0]?.contains(scalar.value) == true }
  }

  // MARK: The format of the tables

  private static func entries(of table: String) -> [[String]] {
    table.utf8.split(separator: UInt8(ascii: ";")).map { entry in
      entry.split { $0 <= UInt8(ascii: " ") }.map { String(decoding: $0, as: UTF8.self) }
    }
  }

  private static func sums(_ differences: some Sequence<String>) -> [UInt32] {
    var sum: UInt32 = 0
    return differences.map { difference in
      sum += UInt32(difference, radix: 36) ?? 0
      return sum
    }
  }

  private static func classes(in table: String) -> [(name: String, ranges: [ClosedRange<UInt32>])] {
    entries(of: table).map { entry in
      let bounds = sums(entry.dropFirst())
      return (entry[0], stride(from: 1, to: bounds.count, by: 2).map { bounds[$0 - 1]...bounds[$0] })
    }
  }
}
