/// Fills in a template in the language of Go's `text/template`, except for `define`, `template` and `block`.
package struct TextTemplate {
  /// What a template can use besides the language itself.
  package struct Environment {
    /// The first value of the dot. Null stands for data whose fields `field` provides.
    package var data = Dynamic.null
    /// The value of a field of the data; nil if there is no such field. It is asked only for those in use.
    package var field: (String) throws -> Dynamic? = { _ in nil }
    /// The names of the functions that `call` provides. As in `.Name "a"`, a function can also be called like a method,
    /// and gets the receiver as its last argument.
    package var functions: [String] = []
    package var call: (_ function: String, _ arguments: [Dynamic]) throws -> Dynamic = { _, _ in .null }
    /// The output of an action with this value; nil for the usual one.
    package var output: (Dynamic) -> String? = { _ in nil }

    package init() {}
  }

  /// For the output and all computed values together, which also bounds the time. A byte of a string counts 1.
  private static let sizeMax = 16 << 20
  /// What a step and an element of a list count.
  private static let stepSize = 16

  private let environment: Environment
  /// The innermost last.
  private var variables: [(name: String, value: Dynamic)]
  private var output = ""
  private var size = 0

  package static func fill(_ source: String, field: @escaping (String) throws -> Dynamic?) throws -> String {
    var environment = Environment()
    environment.field = field
    return try fill(source, in: environment)
  }

  /// - Throws: `TemplateError`, and whatever the environment throws.
  package static func fill(_ source: String, in environment: Environment) throws -> String {
    var template = TextTemplate(environment: environment, variables: [("$", environment.data)])
    _ = try template.run(TemplateParser.parse(source, for: environment), dot: environment.data)
    return template.output
  }

  /// - Returns: the `break` or `continue` that ended the nodes early.
  private mutating func run(_ nodes: [TemplateNode], dot: Dynamic) throws -> TemplateNode.Jump? {
    let outer = variables.count
    defer { variables.removeLast(variables.count - outer) }
    for node in nodes {
      switch node {
      case .text(let text):
        output += text
        size += text.utf8.count
      case .jump(let jump): return jump
      case .action(let pipeline):
        let value = try evaluate(pipeline, dot: dot)
        try assign([value], by: pipeline)
        if pipeline.variables.isEmpty { output += environment.output(value) ?? value.printed }
      case .block(let kind, let head, let body, let otherwise):
        let outer = variables.count
        defer { variables.removeLast(variables.count - outer) }
        let value = try evaluate(head, dot: dot)
        if kind == .range {
          try run(body, forEachOf: value, head)
          if !value.isTrue, let jump = try run(otherwise, dot: dot) { return jump }
        } else {
          try assign([value], by: head)
          let dot = kind == .with && value.isTrue ? value : dot
          if let jump = try run(value.isTrue ? body : otherwise, dot: dot) { return jump }
        }
      }
    }
    return nil
  }

  private mutating func run(_ body: [TemplateNode], forEachOf list: Dynamic, _ head: TemplatePipeline) throws {
    guard let elements = list.array else { throw TemplateError("range needs a list", line: head.line) }
    for (index, element) in elements.enumerated() {
      try count(element, line: head.line)
      try assign([.int(Int64(index)), element], by: head)
      if try run(body, dot: element) == .break { return }
    }
  }

  /// With fewer variables than values, they get the last ones.
  private mutating func assign(_ values: [Dynamic], by pipeline: TemplatePipeline) throws(TemplateError) {
    for (name, value) in zip(pipeline.variables.reversed(), values.reversed()) {
      if pipeline.declares {
        variables.append((name, value))
      } else {
        variables[try place(of: name, line: pipeline.line)].value = value
      }
    }
  }

  private func place(of variable: String, line: Int) throws(TemplateError) -> Int {
    guard let place = variables.lastIndex(where: { $0.name == variable }) else {
      throw TemplateError("\(variable) is not declared", line: line)
    }
    return place
  }

  private mutating func evaluate(_ pipeline: TemplatePipeline, dot: Dynamic) throws -> Dynamic {
    let line = pipeline.line
    var result: Dynamic?
    for command in pipeline.commands {
      let name: String
      var operands = Array(command.dropFirst())
      switch command[0] {
      case .function(let function): name = function
      case .field(let method, let receiver) where environment.functions.contains(method):
        name = method
        operands.append(receiver)
      default:
        guard operands.isEmpty, result == nil else {
          throw TemplateError("only a function takes arguments", line: line)
        }
        result = try evaluate(command[0], dot: dot, line: line)
        continue
      }
      var arguments: [Dynamic] = []
      for operand in operands {
        let value = try evaluate(operand, dot: dot, line: line)
        arguments.append(value)
        // The arguments after the deciding one are not evaluated.
        if name == (value.isTrue ? "or" : "and") { break }
      }
      result = try call(name, arguments + (result.map { [$0] } ?? []), line: line)
    }
    return result ?? .null
  }

  private mutating func call(_ name: String, _ arguments: [Dynamic], line: Int) throws -> Dynamic {
    let isOwn = environment.functions.contains(name)
    guard let result = isOwn ? try environment.call(name, arguments) : TemplateFunctions.call(name, arguments) else {
      throw TemplateError("these arguments do not suit \(name)", line: line)
    }
    try count(result, line: line)
    return result
  }

  private mutating func evaluate(_ operand: TemplatePipeline.Operand, dot: Dynamic, line: Int) throws -> Dynamic {
    let value: Dynamic
    switch operand {
    case .constant(let constant): value = constant
    case .dot: value = dot
    case .variable(let name): value = variables[try place(of: name, line: line)].value
    case .nested(let pipeline): value = try evaluate(pipeline, dot: dot)
    case .function(let name): value = try call(name, [], line: line)
    case .field(let name, let owner):
      let owner = try evaluate(owner, dot: dot, line: line)
      guard let member = owner == .null ? try environment.field(name) : owner[name] else {
        throw TemplateError("there is no field .\(name)", line: line)
      }
      value = member
    }
    try count(value, line: line)
    return value
  }

  private mutating func count(_ value: Dynamic, line: Int) throws(TemplateError) {
    size += Self.stepSize * (1 + (value.array?.count ?? 0)) + (value.string?.utf8.count ?? 0)
    guard size <= Self.sizeMax else { throw TemplateError("the result is too large", line: line) }
  }
}
