/// The tree of a template.
enum TemplateNode {
  enum Block: String { case `if`, with, range }

  /// What ends a round of a `range` early.
  enum Jump: String { case `break`, `continue` }

  case text(String)
  case jump(Jump)
  case action(TemplatePipeline)
  case block(Block, TemplatePipeline, body: [TemplateNode], otherwise: [TemplateNode])
}

/// Commands, each of which gets the value of the one before as its last argument.
struct TemplatePipeline {
  enum Operand {
    case constant(Dynamic)
    case dot
    case variable(String)
    indirect case field(String, of: Operand)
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
  private let environment: TextTemplate.Environment
  private var line = 1
  /// The number of `range` actions around the current one.
  private var loops = 0

  static func parse(_ source: String, for environment: TextTemplate.Environment) throws(TemplateError) -> [TemplateNode]
  {
    let pieces = try TemplateScanner.pieces(of: source)
    var parser = TemplateParser(pieces: pieces[...], environment: environment)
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
        if tokens.count == 1, case .word(let word) = tokens[0], let jump = TemplateNode.Jump(rawValue: word) {
          guard loops > 0 else { throw error("this \(word) belongs to no range") }
          nodes.append(.jump(jump))
        } else if let block = try block(tokens[...], depth: depth) {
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
    if kind == .range { loops += 1 }
    var (body, ending) = try nodes(depth: depth + 1)
    if kind == .range { loops -= 1 }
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
    while tokens.first != .sign(")"), tokens.first != .sign(")."), let token = tokens.popFirst() {
      let last = commands.count - 1
      switch token {
      case .sign("|"): commands.append([])
      case .sign("("):
        var operand = TemplatePipeline.Operand.nested(try pipeline(&tokens, depth: depth + 1))
        guard let closing = tokens.popFirst() else { throw error("a ( is not closed") }
        if closing == .sign(")."), case .word(let chain) = tokens.popFirst() {
          operand = try fields(chain[...], of: operand)
        }
        commands[last].append(operand)
      case .sign(let sign): throw error("unexpected \(sign)")
      case .string(let text): commands[last].append(.constant(.string(text)))
      case .word(let word): commands[last].append(try operand(word, isArgument: !commands[last].isEmpty))
      }
    }
    guard !commands.contains(where: \.isEmpty) else { throw error("a value is missing") }
    return TemplatePipeline(line: line, commands: commands)
  }

  private func operand(_ word: String, isArgument: Bool) throws(TemplateError) -> TemplatePipeline.Operand {
    if let number = word.hasPrefix("0x") ? Int64(word.dropFirst(2), radix: 16) : Int64(word) {
      return .constant(.int(number))
    }
    if let flag = Bool(word) { return .constant(.bool(flag)) }
    let head = String(word.prefix { $0 != "." })
    let chain = word.dropFirst(head.count)
    if head.isEmpty { return try fields(chain, of: .dot) }
    if head.hasPrefix("$") { return try fields(chain, of: .variable(head)) }
    let functions = environment.functions + TemplateFunctions.names
    if functions.contains(word) { return .function(word) }
    if isArgument { throw error("\(word) is no function; if it is text, write it in quotes: \(word.goQuoted)") }
    let known = ["if", "with", "range"] + functions
    throw error("\(word.goQuoted) is not supported; there are \(known.joined(separator: ", "))")
  }

  /// - Parameter chain: such as `.A.B`.
  private func fields(
    _ chain: Substring, of operand: TemplatePipeline.Operand
  ) throws(TemplateError) -> TemplatePipeline.Operand {
    let names = chain.split(separator: ".")
    guard names.count < Self.depthMax else { throw error("fields nest too deeply") }
    return names.reduce(operand) { .field(String($1), of: $0) }
  }
}
