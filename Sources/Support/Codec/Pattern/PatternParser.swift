/// The tree of a regular expression.
indirect enum PatternNode {
  /// With the class's `byteStates`, which repetitions would otherwise compute for each copy.
  case characters(CharacterClass, states: Int)
  case anyByte
  case assertion(Pattern.Assertion)
  case sequence([PatternNode])
  case alternatives([PatternNode])
  /// A capture group, numbered from 1.
  case group(PatternNode, number: Int)
  /// A nil `maximum` is unbounded. A lazy repetition prefers fewer iterations.
  case repetition(PatternNode, minimum: Int, maximum: Int?, isLazy: Bool)

  init(_ characters: CharacterClass) { self = .characters(characters, states: characters.byteStates) }
}

/// Reads the syntax of RE2 into a tree.
struct PatternParser {
  static let lengthMax = 65_536
  /// That of the releases that let mistakes pass.
  static let lenientLengthMax = 4096
  static let depthMax = 200
  /// Also for the product of nested counts.
  static let repetitionMax = 1000

  struct Flags {
    var ignoresCase = false
    var multiline = false
    var dotMatchesNewline = false
    var isLazy = false
  }

  private struct Piece {
    var node: PatternNode
    /// The largest product of nested repetition counts in it.
    var copies = 1
  }

  /// See `Pattern.init(stored:)`.
  let isLenient: Bool
  let text: [UnicodeScalar]
  /// The largest character that an escape may name.
  let lastCode: UInt32
  var place = 0
  private(set) var flags = Flags()
  private(set) var groupCount = 0
  /// The number of ranges that went into classes.
  var classWork = 0
  /// Where the last `:]` begins, so that each `[:` does not search the rest of the pattern in vain.
  lazy var lastClassNameEnd = text.indices.dropLast().last { text[$0] == ":" && text[$0 + 1] == "]" } ?? 0
  private let source: String
  private var depth = 0
  /// Repetitions of repetitions without a group, as in `a*(?i)*`. They deepen the tree, too.
  private var stackedRepetitions = 0
  /// Where the last `(?flags)` ended.
  private var endOfFlags = 0

  init(_ source: String, _ encoding: Pattern.Encoding, isLenient: Bool) {
    self.source = source
    self.isLenient = isLenient
    switch encoding {
    case .utf8:
      text = Array(source.unicodeScalars.prefix(Self.lengthMax + 1))
      lastCode = CharacterClass.lastCodePoint
    case .latin1:
      text = source.utf8.prefix(Self.lengthMax + 1).map { UnicodeScalar($0) }
      lastCode = 0xFF
    }
  }

  mutating func pattern() throws(Pattern.Invalid) -> PatternNode {
    guard text.count <= (isLenient ? Self.lenientLengthMax : Self.lengthMax) else {
      throw Pattern.Invalid(reason: "expression too long")
    }
    let whole = try alternatives()
    if place < text.count { throw Pattern.Invalid(reason: "unexpected ): `\(source)`") }
    return whole.node
  }

  // MARK: Reading

  /// An error that quotes what was read since `start`.
  func invalid(_ reason: String, from start: Int) -> Pattern.Invalid {
    Pattern.Invalid(reason: "\(reason): `\(slice(start..<place))`")
  }

  func peek(_ offset: Int = 0) -> UnicodeScalar? { place + offset < text.count ? text[place + offset] : nil }

  mutating func take(_ expected: String) -> Bool {
    guard text[place...].starts(with: expected.unicodeScalars) else { return false }
    place += expected.unicodeScalars.count
    return true
  }

  mutating func next() -> UnicodeScalar? {
    guard let scalar = peek() else { return nil }
    place += 1
    return scalar
  }

  func slice(_ range: Range<Int>) -> String { String(String.UnicodeScalarView(text[range])) }

  // MARK: Structure

  private mutating func alternatives() throws(Pattern.Invalid) -> Piece {
    guard depth <= Self.depthMax else { throw Pattern.Invalid(reason: "expression nests too deeply") }
    depth += 1
    defer { depth -= 1 }
    var branches = [try sequence()]
    while take("|") { branches.append(try sequence()) }
    return Self.join(branches, PatternNode.alternatives)
  }

  private static func join(_ pieces: [Piece], _ combine: ([PatternNode]) -> PatternNode) -> Piece {
    if pieces.count == 1 { return pieces[0] }
    return Piece(node: combine(pieces.map(\.node)), copies: pieces.map(\.copies).max() ?? 1)
  }

  private mutating func sequence() throws(Pattern.Invalid) -> Piece {
    var parts: [Piece] = []
    while let scalar = peek(), scalar != "|", scalar != ")" {
      if try repeatLast(of: &parts) { continue }
      let start = place
      if take("(") {
        if let group = try group(from: start) { parts.append(group) }
      } else if take("\\Q") {
        while !take("\\E"), let scalar = next() { parts.append(Piece(node: try literal(scalar.value))) }
      } else {
        parts.append(Piece(node: try atom(scalar)))
      }
    }
    return Self.join(parts, PatternNode.sequence)
  }

  private mutating func atom(_ scalar: UnicodeScalar) throws(Pattern.Invalid) -> PatternNode {
    if scalar == "\\" { return try escape() }
    if scalar == "[" { return PatternNode(try bracket()) }
    place += 1
    switch scalar {
    case ".": return PatternNode(flags.dotMatchesNewline ? .any : .notNewline)
    case "^": return .assertion(flags.multiline ? .lineStart : .textStart)
    case "$": return .assertion(flags.multiline ? .lineEnd : .textEnd)
    default: return try literal(scalar.value)
    }
  }

  private mutating func literal(_ code: UInt32) throws(Pattern.Invalid) -> PatternNode {
    PatternNode(try cased(CharacterClass([code...code])))
  }

  private mutating func escape() throws(Pattern.Invalid) -> PatternNode {
    if take("\\A") { return .assertion(.textStart) }
    if take("\\z") { return .assertion(.textEnd) }
    if take("\\b") { return .assertion(.wordBoundary) }
    if take("\\B") { return .assertion(.notWordBoundary) }
    if take("\\C") { return .anyByte }
    if let characters = try escapedClass() { return PatternNode(characters) }
    return try literal(try escapedCharacter())
  }

  // MARK: Repetitions

  /// Applies a repetition operator to the last part.
  ///
  /// - Returns: false if there is no operator here.
  private mutating func repeatLast(of parts: inout [Piece]) throws(Pattern.Invalid) -> Bool {
    let start = place
    if isLenient, parts.isEmpty, peek() == "{" { return false }
    guard let (minimum, maximum) = repetition() else { return false }
    let isLazy = take("?") != flags.isLazy
    let count = max(minimum, maximum ?? 0, 1)
    guard count <= Self.repetitionMax, minimum <= maximum ?? minimum else {
      throw invalid("invalid repeat count", from: start)
    }
    guard let inner = parts.popLast() else { throw invalid("missing argument to repetition operator", from: start) }
    let copies = isLenient ? 1 : inner.copies * count
    guard copies <= Self.repetitionMax else { throw invalid("invalid repeat count", from: start) }
    if case .repetition = inner.node, text[start - 1] != ")" || endOfFlags == start { stackedRepetitions += 1 }
    guard stackedRepetitions <= Self.depthMax else { throw Pattern.Invalid(reason: "expression nests too deeply") }
    guard repetition() == nil else { throw invalid("invalid nested repetition operator", from: start) }
    parts.append(
      Piece(node: .repetition(inner.node, minimum: minimum, maximum: maximum, isLazy: isLazy), copies: copies))
    return true
  }

  /// A brace that begins no valid count is an ordinary character.
  private mutating func repetition() -> (minimum: Int, maximum: Int?)? {
    if take("*") { return (0, nil) }
    if take("+") { return (1, nil) }
    if take("?") { return (0, 1) }
    let start = place
    if take("{"), let minimum = count() {
      if take("}") { return (minimum, minimum) }
      if take(",}") { return (minimum, nil) }
      if take(","), let maximum = count(), take("}") { return (minimum, maximum) }
    }
    place = start
    return nil
  }

  /// Up to nine digits, without leading zeros.
  private mutating func count() -> Int? {
    let start = place
    while let scalar = peek(), CharacterClass.digit.contains(scalar.value) { place += 1 }
    guard (1...9).contains(place - start), text[start] != "0" || place - start == 1 else { return nil }
    return Int(slice(start..<place))
  }

  // MARK: Groups

  /// What follows an opening parenthesis; nil where only flags were set.
  private mutating func group(from start: Int) throws(Pattern.Invalid) -> Piece? {
    let outer = flags
    var isNumbered = true
    if take("?<=") || take("?<!") {
      throw invalid("invalid or unsupported Perl syntax", from: start)
    } else if take("?P<") || take("?<") {
      let name = place
      while let scalar = peek(), UnicodeClasses.isGroupName(scalar) { place += 1 }
      let isNamed = place > name || isLenient
      guard next() == ">", isNamed else { throw invalid("invalid named capture", from: start) }
    } else if take("?") {
      if try setFlags(from: start) {
        endOfFlags = place
        return nil
      }
      isNumbered = false
    }
    if isNumbered { groupCount += 1 }
    let number = groupCount
    var inner = try alternatives()
    flags = outer
    guard take(")") else { throw Pattern.Invalid(reason: "missing closing ): `\(source)`") }
    if isNumbered { inner.node = .group(inner.node, number: number) }
    return inner
  }

  /// Reads `i-s:` or `i)`; true when the flags hold for the rest of the group.
  private mutating func setFlags(from start: Int) throws(Pattern.Invalid) -> Bool {
    var value = true
    while let scalar = next() {
      let followsMinus = text[place - 2] == "-"
      switch scalar {
      case "i": flags.ignoresCase = value
      case "m": flags.multiline = value
      case "s": flags.dotMatchesNewline = value
      case "U": flags.isLazy = value
      case "-" where value || isLenient: value = false
      case ":" where !followsMinus || isLenient: return false
      case ")" where !followsMinus || isLenient: return true
      default: throw invalid("invalid or unsupported Perl syntax", from: start)
      }
    }
    throw Pattern.Invalid(reason: "missing closing ): `\(source)`")
  }
}
