/// Why a template cannot be read or filled in.
package struct TemplateError: Error, CustomStringConvertible {
  package let reason: String
  private let line: Int

  package init(_ reason: String, line: Int) {
    self.reason = reason
    self.line = line
  }

  package var description: String { "line \(line): \(reason)" }
}

/// Cuts a template in the language of Go's `text/template` into text and the tokens of actions.
struct TemplateScanner {
  enum Token: Equatable {
    /// A keyword, function, number, variable or chain of fields.
    case word(String)
    case string(String)
    /// One of `| ( ) , = :=`, or `).` for a parenthesis that fields follow.
    case sign(String)
  }

  enum Piece {
    case text(String)
    case action([Token], line: Int)
  }

  private var rest: ArraySlice<UInt8>
  private var line = 1

  /// Applies trim markers, and leaves out comments.
  static func pieces(of source: String) throws(TemplateError) -> [Piece] {
    var scanner = TemplateScanner(rest: Array(source.utf8)[...])
    var pieces: [Piece] = []
    while !scanner.rest.isEmpty {
      var text = scanner.read(upTo: "{{")
      let hasAction = scanner.take("{{")
      if scanner.rest.dropFirst().first.map(isSpace) == true, scanner.take("-") {
        while text.last.map(isSpace) == true { text.removeLast() }
      }
      pieces.append(.text(String(decoding: text, as: UTF8.self)))
      let line = scanner.line
      if hasAction, let tokens = try scanner.action() { pieces.append(.action(tokens, line: line)) }
    }
    return pieces
  }

  private static func isSpace(_ byte: UInt8) -> Bool { " \t\r\n".utf8.contains(byte) }

  private mutating func read(_ count: Int) -> ArraySlice<UInt8> {
    let part = rest.prefix(count)
    rest = rest.dropFirst(count)
    line += part.count { $0 == UInt8(ascii: "\n") }
    return part
  }

  private mutating func read(upTo end: String) -> ArraySlice<UInt8> {
    let place = rest.indices.first { rest[$0...].starts(with: end.utf8) } ?? rest.endIndex
    return read(place - rest.startIndex)
  }

  private mutating func take(_ expected: String) -> Bool {
    rest.starts(with: expected.utf8) && !read(expected.utf8.count).isEmpty
  }

  @discardableResult private mutating func skipSpace() -> Bool { !read(rest.prefix(while: Self.isSpace).count).isEmpty }

  /// What follows `{{`; nil for a comment.
  private mutating func action() throws(TemplateError) -> [Token]? {
    let unclosed = TemplateError("a {{ is not closed", line: line)
    var tokens: [Token] = []
    var isComment = false
    while true {
      if skipSpace(), take("-}}") {
        skipSpace()
        break
      }
      if take("}}") { break }
      if rest.isEmpty || isComment { throw unclosed }
      if tokens.isEmpty, take("/*") {
        _ = read(upTo: "*/")
        isComment = take("*/")
      } else {
        tokens.append(try token())
      }
    }
    return isComment ? nil : tokens
  }

  private mutating func token() throws(TemplateError) -> Token {
    if rest.starts(with: ").".utf8), take(")") { return .sign(").") }
    for sign in ["|", "(", ")", ",", "=", ":="] where take(sign) { return .sign(sign) }
    if take("\"") { return .string(try quoted()) }
    if take("`") {
      let text = read(upTo: "`")
      guard take("`") else { throw TemplateError("a ` is not closed", line: line) }
      return .string(String(decoding: text, as: UTF8.self))
    }
    let length = rest.prefix { !Self.isSpace($0) && !"|(),=:\"`}".utf8.contains($0) }.count
    return .word(String(decoding: read(max(length, 1)), as: UTF8.self))
  }

  private mutating func quoted() throws(TemplateError) -> String {
    let escapes: KeyValuePairs = [#"\""#: "\"", #"\\"#: "\\", #"\n"#: "\n", #"\r"#: "\r", #"\t"#: "\t"]
    var bytes: [UInt8] = []
    while !take("\"") {
      if let escape = escapes.first(where: { take($0.key) }) {
        bytes += escape.value.utf8
      } else if let scalar = codeEscape() {
        bytes += String(scalar).utf8
      } else if take("\\") {
        throw TemplateError(#"of the escapes in strings, only \", \\, \n, \r, \t, \x and \u are supported"#, line: line)
      } else if rest.isEmpty {
        throw TemplateError("a \" is not closed", line: line)
      } else {
        bytes += read(1)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// `\x2e` or `\u002e`.
  private mutating func codeEscape() -> Unicode.Scalar? {
    for (prefix, length) in [(#"\x"#, 2), (#"\u"#, 4)] where rest.starts(with: prefix.utf8) {
      let digits = String(decoding: rest.dropFirst(2).prefix(length), as: UTF8.self)
      guard let scalar = UInt32(digits, radix: 16).flatMap(Unicode.Scalar.init) else { return nil }
      _ = read(2 + length)
      return scalar
    }
    return nil
  }
}
