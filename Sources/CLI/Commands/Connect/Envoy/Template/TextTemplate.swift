import Model

/// Fills in a template in the language of Go's `text/template`, except for `define`, `template`, `break` and `continue`.
struct TextTemplate {
  /// In bytes, for the output and for all computed strings together.
  private static let sizeMax = 16 << 20

  private let field: (String) throws -> Dynamic?
  /// The innermost last.
  private var variables: [(name: String, value: Dynamic)] = [("$", .null)]
  private var output = ""
  private var size = 0

  /// - Parameter field: the value of a field of the data; nil if there is no such field. It is asked only for those in use.
  static func fill(_ source: String, field: @escaping (String) throws -> Dynamic?) throws -> String {
    var template = TextTemplate(field: field)
    // Null stands for the data as a whole.
    try template.run(TemplateParser.parse(source), dot: .null)
    return template.output
  }

  private mutating func run(_ nodes: [TemplateNode], dot: Dynamic) throws {
    for node in nodes {
      switch node {
      case .text(let text): output += text
      case .action(let pipeline):
        let value = try evaluate(pipeline, dot: dot)
        try assign([value], by: pipeline)
        if pipeline.variables.isEmpty { output += value.printed }
      case .block(let kind, let head, let body, let otherwise):
        let outer = variables.count
        defer { variables.removeLast(variables.count - outer) }
        let value = try evaluate(head, dot: dot)
        if kind == .range {
          guard let elements = value.array else { throw TemplateError("range needs a list", line: head.line) }
          for (index, element) in elements.enumerated() {
            try assign([.int(Int64(index)), element], by: head)
            try run(body, dot: element)
          }
        } else {
          try assign([value], by: head)
          if value.isTrue { try run(body, dot: kind == .with ? value : dot) }
        }
        if !value.isTrue { try run(otherwise, dot: dot) }
      }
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
    var result: Dynamic?
    for command in pipeline.commands {
      guard case .function(let name) = command[0] else {
        guard command.count == 1, result == nil else {
          throw TemplateError("only a function takes arguments", line: pipeline.line)
        }
        result = try evaluate(command[0], dot: dot, line: pipeline.line)
        continue
      }
      var arguments: [Dynamic] = []
      for operand in command.dropFirst() {
        let value = try evaluate(operand, dot: dot, line: pipeline.line)
        arguments.append(value)
        // The arguments after the deciding one are not evaluated.
        if name == (value.isTrue ? "or" : "and") { break }
      }
      result = TemplateFunctions.call(name, arguments + (result.map { [$0] } ?? []))
      guard result != nil else { throw TemplateError("these arguments do not suit \(name)", line: pipeline.line) }
    }
    return result ?? .null
  }

  private mutating func evaluate(_ operand: TemplatePipeline.Operand, dot: Dynamic, line: Int) throws -> Dynamic {
    var value: Dynamic
    switch operand {
    case .constant(let constant): value = constant
    case .nested(let pipeline): value = try evaluate(pipeline, dot: dot)
    case .function(let name): throw TemplateError("put the call of \(name) in parentheses", line: line)
    case .fields(let names, let variable):
      value = variable.isEmpty ? dot : variables[try place(of: variable, line: line)].value
      for name in names {
        guard let member = value == .null ? try field(name) : value[name] else {
          throw TemplateError("there is no field .\(name)", line: line)
        }
        value = member
      }
    }
    size += value.string?.utf8.count ?? 0
    guard size <= Self.sizeMax else { throw TemplateError("the result is too large", line: line) }
    return value
  }
}
