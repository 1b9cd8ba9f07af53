// Classes of characters, and escapes that stand for one character.

extension PatternParser {
  /// More than the Unicode classes need that fit into a program of RE2.
  private static let classWorkMax = 400_000

  /// With the other cases of its characters, if the flags say so. That comes before negation: `(?i)\P{Lu}` has no `a`.
  mutating func cased(_ characters: CharacterClass, isNegated: Bool = false) throws(Pattern.Invalid) -> CharacterClass {
    var result = characters
    classWork += characters.ranges.count
    if flags.ignoresCase {
      let pairs = characters.ranges.flatMap(UnicodeClasses.otherCases)
      classWork += pairs.count / 4
      // In Latin-1, RE2 folds only ASCII, since other bytes may be parts of any character.
      let limit = lastCode == 0xFF ? 0x7F : lastCode
      let missing = pairs.filter { max($0.code, $0.other) <= limit && !characters.contains($0.other) }
      result = CharacterClass(characters.ranges + missing.map { $0.other...$0.other })
    }
    guard classWork <= Self.classWorkMax else { throw .tooLarge }
    return isNegated ? result.inverted : result
  }

  /// `[…]`
  mutating func bracket() throws(Pattern.Invalid) -> CharacterClass {
    let start = place
    place += 1
    let isNegated = take("^")
    let first = place
    var ranges: [ClosedRange<UInt32>] = []
    while place == first || !take("]") {
      guard peek() != nil else { throw invalid("missing closing ]", from: start) }
      if let named = try posixClass() {
        ranges += named.ranges
      } else if let escaped = try escapedClass() {
        ranges += escaped.ranges
      } else {
        ranges += try cased(CharacterClass([try range()])).ranges
      }
    }
    return isNegated ? CharacterClass(ranges).inverted : CharacterClass(ranges)
  }

  /// `a-z`, or one character.
  private mutating func range() throws(Pattern.Invalid) -> ClosedRange<UInt32> {
    let start = place
    let low = try character()
    guard peek() == "-", let end = peek(1), end != "]" else { return low...low }
    place += 1
    let high = try character()
    guard low <= high else { throw invalid("invalid character class range", from: start) }
    return low...high
  }

  private mutating func character() throws(Pattern.Invalid) -> UInt32 {
    peek() == "\\" ? try escapedCharacter() : next()?.value ?? 0
  }

  /// `[:name:]` or `[:^name:]`. Whatever stands between `[:` and the next `:]` counts as a name.
  private mutating func posixClass() throws(Pattern.Invalid) -> CharacterClass? {
    let start = place
    guard peek() == "[", peek(1) == ":", start + 2 <= lastClassNameEnd else { return nil }
    place += 2
    let isNegated = take("^")
    let name = place
    while peek() != nil, !take(":]") { place += 1 }
    if let named = CharacterClass.posix[slice(name..<place - 2)] { return try cased(named, isNegated: isNegated) }
    guard isLenient else { throw invalid("invalid character class range", from: start) }
    place = start
    return nil
  }

  /// `\d`, `\pL`, `\p{Greek}` and their relatives; nil if none begins here.
  mutating func escapedClass() throws(Pattern.Invalid) -> CharacterClass? {
    guard peek() == "\\", let letter = peek(1) else { return nil }
    let characters: CharacterClass
    switch letter {
    case "d", "D": characters = .digit
    case "w", "W": characters = .word
    case "s", "S": characters = .space
    case "p", "P": return try unicodeClass(isNegated: letter == "P")
    default: return nil
    }
    place += 2
    return try cased(characters, isNegated: letter < "a")
  }

  private mutating func unicodeClass(isNegated: Bool) throws(Pattern.Invalid) -> CharacterClass {
    let start = place
    place += 2
    let hasBraces = take("{")
    let hasCaret = hasBraces && take("^")
    let name = place
    if hasBraces {
      while let scalar = peek(), scalar != "}" { place += 1 }
    } else {
      _ = next()
    }
    let named = UnicodeClasses.named[slice(name..<place)]
    guard !hasBraces || take("}"), let named else { throw invalid("invalid character class range", from: start) }
    return try cased(named, isNegated: isNegated != hasCaret)
  }

  /// A backslash and what follows it. The result may be a surrogate, which matches nothing.
  mutating func escapedCharacter() throws(Pattern.Invalid) -> UInt32 {
    let start = place
    place += 1
    guard let scalar = next() else { throw invalid("trailing backslash at end of expression", from: place) }
    switch scalar {
    case "a": return 0x07
    case "f": return 0x0C
    case "n": return 0x0A
    case "r": return 0x0D
    case "t": return 0x09
    case "v": return 0x0B
    case "x": if let code = hexadecimal() { return code }
    case "0"..."7":
      while place - start < 4, let digit = peek(), ("0"..."7").contains(digit) { place += 1 }
      // Another single digit would be a backreference.
      let isOctal = scalar == "0" || place - start > 2
      if isOctal, let code = UInt32(slice(start + 1..<place), radix: 8), code <= lastCode { return code }
    default:
      if scalar.isASCII, scalar == "_" || !CharacterClass.word.contains(scalar.value) { return scalar.value }
    }
    throw invalid("invalid escape sequence", from: start)
  }

  /// Two digits, or any number of them in braces.
  private mutating func hexadecimal() -> UInt32? {
    let hasBraces = take("{")
    let start = place
    while let scalar = peek(), hasBraces ? scalar != "}" : place - start < 2 { place += 1 }
    let digits = slice(start..<place)
    let isComplete = hasBraces ? take("}") : place - start == 2
    let hasSign = digits.hasPrefix("+") || digits.hasPrefix("-")
    guard isLenient || isComplete && !hasSign, let code = UInt32(digits, radix: 16) else { return nil }
    return code <= lastCode ? code : nil
  }
}
