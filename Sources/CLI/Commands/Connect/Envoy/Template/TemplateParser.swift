import Model

/// The tree of a template.
enum TemplateNode {
  enum Block: String { case `if`, with, range }

  case text(String)
  case action(TemplatePipeline)
  case block(Block, TemplatePipeline, body: [TemplateNode], otherwise: [TemplateNode])
}

/// Commands, each of which gets the value of the one before as its last argument.
struct TemplatePipeline {
  enum Operand {
    case constant(Dynamic)
    /// The fields of a variable, or of the dot if that is "".
    case fields([String], of: String)
    case function(String)
    case nested(TemplatePipeline)
  }

  let line: Int
  /// The variables that receive the value.
  var variables: [String] = []
  /// `:=` rather than `=`.
  var declares = false
  var commands: [[Operand]] = []
}

struct TemplateParser {
  private typealias Tokens = ArraySlice<TemplateScanner.Token>

  private static let depthMax = 64

  private var pieces: ArraySlice<TemplateScanner.Piece>
  private var line = 1

  static func parse(_ source: String) throws(TemplateError) -> [TemplateNode] {
    var parser = TemplateParser(pieces: try TemplateScanner.pieces(of: source)[...])
    let (nodes, ending) = try parser.nodes(depth: 0)
    guard ending == nil else { throw parser.error("this {{ else }} or {{ end }} belongs to no if, with or range") }
    return nodes
  }

  private func error(_ reason: String) -> TemplateError { TemplateError(reason, line: line) }

  /// Reads up to the next `else` or `end` of this level, whose tokens are the ending.
  private mutating func nodes(depth: Int) throws(TemplateError) -> (nodes: [TemplateNode], ending: Tokens?) {
    var nodes: [TemplateNode] = []
    while let piece = pieces.popFirst() {
      switch piece {
      case .text(let text): nodes.append(.text(text))
      case .action(let tokens, let line):
        self.line = line
        if tokens.first == .word("else") || tokens.first == .word("end") { return (nodes, tokens[...]) }
        if let block = try block(tokens[...], depth: depth) {
          nodes.append(block)
        } else {
          nodes.append(.action(try wholePipeline(tokens[...])))
        }
      }
    }
    return (nodes, nil)
  }

  /// Nil if the tokens begin no block.
  private mutating func block(_ tokens: Tokens, depth: Int) throws(TemplateError) -> TemplateNode? {
    guard case .word(let word) = tokens.first, let kind = TemplateNode.Block(rawValue: word) else { return nil }
    guard depth < Self.depthMax else { throw error("actions nest too deeply") }
    let head = try wholePipeline(tokens.dropFirst(), variablesMax: kind == .range ? 2 : 1)
    var (body, ending) = try nodes(depth: depth + 1)
    var otherwise: [TemplateNode] = []
    if let tokens = ending, tokens.first == .word("else") {
      // `else if` shares the `end` of the first `if`.
      if let next = try block(tokens.dropFirst(), depth: depth + 1) {
        return .block(kind, head, body: body, otherwise: [next])
      }
      guard tokens.count == 1 else { throw error("only if or with may follow else") }
      (otherwise, ending) = try nodes(depth: depth + 1)
    }
    guard ending == [.word("end")] else { throw TemplateError("this \(word) has no {{ end }}", line: head.line) }
    return .block(kind, head, body: body, otherwise: otherwise)
  }

  private func wholePipeline(_ tokens: Tokens, variablesMax: Int = 1) throws(TemplateError) -> TemplatePipeline {
    var tokens = tokens
    var variables: [String] = []
    let assignment = tokens.firstIndex { $0 == .sign(":=") || $0 == .sign("=") }
    let declares = tokens.contains(.sign(":="))
    if let assignment {
      for token in tokens[..<assignment] where token != .sign(",") {
        guard case .word(let name) = token, name.hasPrefix("$"), variables.count < variablesMax else {
          throw error("a variable such as $name must precede := or =")
        }
        variables.append(name)
      }
      tokens = tokens[(assignment + 1)...]
    }
    var whole = try pipeline(&tokens, depth: 0)
    guard tokens.isEmpty else { throw error("a ) has no (") }
    whole.variables = variables
    whole.declares = declares
    return whole
  }

  private func pipeline(_ tokens: inout Tokens, depth: Int) throws(TemplateError) -> TemplatePipeline {
    guard depth < Self.depthMax else { throw error("parentheses nest too deeply") }
    var commands: [[TemplatePipeline.Operand]] = [[]]
    while tokens.first != .sign(")"), let token = tokens.popFirst() {
      switch token {
      case .sign("|"): commands.append([])
      case .sign("("):
        commands[commands.count - 1].append(.nested(try pipeline(&tokens, depth: depth + 1)))
        guard tokens.popFirst() != nil else { throw error("a ( is not closed") }
      case .sign(let sign): throw error("unexpected \(sign)")
      case .string(let text): commands[commands.count - 1].append(.constant(.string(text)))
      case .word(let word): commands[commands.count - 1].append(try operand(word))
      }
    }
    guard !commands.contains(where: \.isEmpty) else { throw error("a value is missing") }
    return TemplatePipeline(line: line, commands: commands)
  }

  private func operand(_ word: String) throws(TemplateError) -> TemplatePipeline.Operand {
    if let number = Int64(word) { return .constant(.int(number)) }
    if let flag = Bool(word) { return .constant(.bool(flag)) }
    let names = word.split(separator: ".").map(String.init)
    if word.hasPrefix(".") { return .fields(names, of: "") }
    if word.hasPrefix("$") { return .fields(Array(names.dropFirst()), of: names[0]) }
    guard TemplateFunctions.names.contains(word) else {
      let known = ["if", "with", "range"] + TemplateFunctions.names
      throw error("\(word.goQuoted) is not supported; there are \(known.joined(separator: ", "))")
    }
    return .function(word)
  }
}
