import Basics

/// A set of code points.
struct CharacterClass: Sendable, Equatable {
  static let lastCodePoint: UInt32 = 0x10FFFF

  /// Ascending, with gaps between them.
  let ranges: [ClosedRange<UInt32>]

  /// The ranges may overlap, in any order.
  init(_ parts: [ClosedRange<UInt32>]) {
    guard parts.count > 1 else {
      ranges = parts
      return
    }
    var merged: [ClosedRange<UInt32>] = []
    for part in parts.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = merged.last, part.lowerBound <= last.upperBound + 1 {
        merged[merged.count - 1] = last.lowerBound...max(last.upperBound, part.upperBound)
      } else {
        merged.append(part)
      }
    }
    ranges = merged
  }

  func contains(_ code: UInt32) -> Bool {
    let place = ranges.partitionPoint { $0.upperBound >= code }
    return place < ranges.count && ranges[place].lowerBound <= code
  }

  var inverted: CharacterClass {
    var gaps: [ClosedRange<UInt32>] = []
    var next: UInt32 = 0
    for range in ranges {
      if range.lowerBound > next { gaps.append(next...(range.lowerBound - 1)) }
      next = range.upperBound + 1
    }
    if next <= Self.lastCodePoint { gaps.append(next...Self.lastCodePoint) }
    return CharacterClass(gaps)
  }

  static let any = CharacterClass([0...lastCodePoint])
  static let notNewline = CharacterClass([10...10]).inverted
  static let digit = CharacterClass([0x30...0x39])
  static let word = CharacterClass([0x30...0x39, 0x41...0x5A, 0x5F...0x5F, 0x61...0x7A])
  static let space = CharacterClass([0x09...0x0A, 0x0C...0x0D, 0x20...0x20])

  /// The classes that `[[:name:]]` may name.
  static let posix: [String: CharacterClass] = [
    "alnum": [0x30...0x39, 0x41...0x5A, 0x61...0x7A], "alpha": [0x41...0x5A, 0x61...0x7A], "ascii": [0...0x7F],
    "blank": [0x09...0x09, 0x20...0x20], "cntrl": [0...0x1F, 0x7F...0x7F], "digit": digit.ranges,
    "graph": [0x21...0x7E], "lower": [0x61...0x7A], "print": [0x20...0x7E],
    "punct": [0x21...0x2F, 0x3A...0x40, 0x5B...0x60, 0x7B...0x7E], "space": [0x09...0x0D, 0x20...0x20],
    "upper": [0x41...0x5A], "word": word.ranges, "xdigit": [0x30...0x39, 0x41...0x46, 0x61...0x66],
  ].mapValues(CharacterClass.init)
}
