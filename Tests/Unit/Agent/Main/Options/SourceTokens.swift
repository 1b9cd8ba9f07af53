/// Splits Swift source into member chains (`a.b.c`), labels (`a:`) and punctuation. Comments and the text of string literals are
/// left out, interpolations are not.
enum SourceTokens {
  static func split(_ source: String) -> [String] {
    let token = /(?:\.?[\w$]+(?:[?!]?(?:\n\s*)?\.[\w$]+)*:?|==|\S)/.matchingSemantics(.unicodeScalar)
    return code(source).matches(of: token).map { match in
      match.output.count == 1 ? String(match.output) : match.output.filter { !"?! \n".contains($0) }
    }
  }

  private static func code(_ source: String) -> String {
    var rest = Array(source.unicodeScalars)[...]
    var code = String.UnicodeScalarView()
    var isLiteral = false
    // For each open parenthesis, whether it began an interpolation.
    var parentheses: [Bool] = []
    while let character = rest.popFirst() {
      if character == "\"" {
        isLiteral.toggle()
        code.append(character)
      } else if isLiteral {
        guard character == "\\", rest.popFirst() == "(" else { continue }
        parentheses.append(true)
        isLiteral = false
      } else if character == "/", rest.first == "/" {
        rest = rest.drop { $0 != "\n" }
      } else if character != "`" {
        if character == "(" { parentheses.append(false) }
        if character == ")" { isLiteral = parentheses.popLast() ?? false }
        code.append(character)
      }
    }
    return String(code)
  }
}
