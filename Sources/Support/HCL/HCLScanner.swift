import ProconsulCodec

/// Splits an HCL document into tokens, without comments and white space.
struct HCLScanner {
  enum Token: Equatable {
    case identifier(String)
    case string(String)
    case int(Int64)
    case double(Double)
    case bool(Bool)
    case leftBrace, rightBrace, leftBracket, rightBracket
    case comma, assign
    case end

    /// The name of the token in error messages.
    var name: String {
      switch self {
      case .identifier: "IDENT"
      case .string: "STRING"
      case .int: "NUMBER"
      case .double: "FLOAT"
      case .bool: "BOOL"
      case .leftBrace: "LBRACE"
      case .rightBrace: "RBRACE"
      case .leftBracket: "LBRACK"
      case .rightBracket: "RBRACK"
      case .comma: "COMMA"
      case .assign: "ASSIGN"
      case .end: "EOF"
      }
    }
  }

  let bytes: [UInt8]
  var index = 0
  var position = HCLPosition.start

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  /// The current byte, nil at the end.
  var current: UInt8? { index < bytes.count ? bytes[index] : nil }

  func byte(ahead distance: Int) -> UInt8? {
    let place = index &+ distance
    return place < bytes.count ? bytes[place] : nil
  }

  /// Advances by one byte and updates the position; continuation bytes of a character do not count as columns.
  mutating func advance() {
    guard let byte = current else { return }
    index += 1
    if byte == UInt8(ascii: "\n") {
      position.line += 1
      position.column = 1
    } else if byte & 0xC0 != 0x80 {
      position.column += 1
    }
  }

  mutating func advance(_ count: Int) {
    for _ in 0..<count { advance() }
  }

  func failure(_ reason: HCLError.Reason, at place: HCLPosition? = nil) -> HCLError {
    HCLError(reason, at: place ?? position, language: .hcl)
  }

  /// The next token and its position. The end of the document is reported one column after it, as in Consul.
  mutating func next() throws(HCLError) -> (token: Token, position: HCLPosition) {
    try skipSpaceAndComments()
    let start = position
    guard let byte = current else {
      return (.end, HCLPosition(line: start.line, column: start.column + 1))
    }
    if let punctuation = Self.punctuation(byte) {
      advance()
      return (punctuation, start)
    }
    switch byte {
    case UInt8(ascii: "\""): return (.string(try quotedString()), start)
    case UInt8(ascii: "<"): return (.string(try heredoc()), start)
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return (try number(), start)
    case UInt8(ascii: ".") where self.byte(ahead: 1)?.isASCIIDigit == true: return (try number(), start)
    case 0: throw failure(.nullCharacter)
    default: return (try word(), start)
    }
  }

  private static func punctuation(_ byte: UInt8) -> Token? {
    switch byte {
    case UInt8(ascii: "{"): .leftBrace
    case UInt8(ascii: "}"): .rightBrace
    case UInt8(ascii: "["): .leftBracket
    case UInt8(ascii: "]"): .rightBracket
    case UInt8(ascii: ","): .comma
    case UInt8(ascii: "="): .assign
    default: nil
    }
  }

  private mutating func skipSpaceAndComments() throws(HCLError) {
    while let byte = current {
      if byte.isWhitespace {
        advance()
      } else if let space = currentUnicodeSpace {
        advance(UTF8.width(space))
      } else if byte == UInt8(ascii: "#") || (byte == UInt8(ascii: "/") && self.byte(ahead: 1) == byte) {
        try skipLineComment()
      } else if byte == UInt8(ascii: "/"), self.byte(ahead: 1) == UInt8(ascii: "*") {
        try skipBlockComment()
      } else {
        return
      }
    }
  }

  /// The current character if it is not ASCII.
  var currentUnicodeScalar: UnicodeScalar? {
    guard let byte = current, byte >= 0x80 else { return nil }
    var rest = bytes[index...].makeIterator()
    var decoder = UTF8()
    guard case .scalarValue(let scalar) = decoder.decode(&rest) else { return nil }
    return scalar
  }

  /// No-break and zero-width spaces come with text from web pages, byte order marks with concatenated files.
  var currentUnicodeSpace: UnicodeScalar? {
    guard let scalar = currentUnicodeScalar else { return nil }
    let isInvisible = ["\u{200B}", "\u{2060}", "\u{FEFF}"].contains(scalar)
    return scalar.properties.isWhitespace || isInvisible ? scalar : nil
  }

  private mutating func skipLineComment() throws(HCLError) {
    let start = index
    while let byte = current, byte != UInt8(ascii: "\n") { advance() }
    // With carriage returns alone as line ends, the first comment would swallow the rest of the document.
    guard current == nil, position.line == 1 else { return }
    if bytes[start...].drop(while: { $0 != UInt8(ascii: "\r") }).contains(where: { !$0.isWhitespace }) {
      throw failure(.carriageReturnLineEnds, at: .start)
    }
  }

  private mutating func skipBlockComment() throws(HCLError) {
    let start = position
    advance(2)
    while let byte = current {
      if byte == UInt8(ascii: "*"), self.byte(ahead: 1) == UInt8(ascii: "/") {
        advance(2)
        return
      }
      advance()
    }
    throw failure(.unterminatedComment, at: start)
  }

  /// A bare word: a key, `true` or `false`. Non-ASCII letters are allowed.
  private mutating func word() throws(HCLError) -> Token {
    let start = index
    guard let first = current, Self.isLetter(first) else {
      throw failure(.illegalCharacter(characterAtCurrent()))
    }
    while let byte = current, Self.isLetter(byte) || Self.continuesWord(byte), currentUnicodeSpace == nil {
      // Typographic quotes and dashes would become part of a key that nothing reads.
      if let scalar = currentUnicodeScalar, !Self.belongsToWord(scalar) {
        throw failure(.illegalCharacter("'\(scalar)' (U+\(Self.codePoint(scalar)))"))
      }
      advance()
    }
    let text = String(decoding: bytes[start..<index], as: UTF8.self)
    switch text {
    case "true": return .bool(true)
    case "false": return .bool(false)
    default: return .identifier(text)
    }
  }

  static func isLetter(_ byte: UInt8) -> Bool { byte.isASCIILetter || byte == UInt8(ascii: "_") || byte >= 0x80 }

  private static func belongsToWord(_ scalar: UnicodeScalar) -> Bool {
    let properties = scalar.properties
    return properties.isXIDContinue && !properties.isDefaultIgnorableCodePoint
  }

  private static func codePoint(_ scalar: UnicodeScalar) -> String {
    String(scalar.value, radix: 16, uppercase: true).leftPadded(to: 4)
  }

  private static func continuesWord(_ byte: UInt8) -> Bool {
    byte.isASCIIDigit || byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".")
  }

  /// The current character in quotes, for error messages.
  private func characterAtCurrent() -> String {
    guard let byte = current else { return "EOF" }
    if (0x21...0x7E).contains(byte) { return "'\(Character(UnicodeScalar(byte)))'" }
    return "0x" + String(byte, radix: 16)
  }
}
