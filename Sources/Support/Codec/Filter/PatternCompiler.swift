/// Compiles a pattern's syntax tree into a program.
struct PatternCompiler {
  static let programLimit = 20_000

  /// Empty subpatterns produce no instructions, however often they are repeated.
  private static let sizeLimit = 5 * programLimit

  private(set) var program: [Pattern.Instruction] = []
  private(set) var size = 0

  init(_ node: PatternNode) throws(Pattern.Invalid) {
    try emit(node)
    program.append(.match)
  }

  private mutating func emit(_ node: PatternNode) throws(Pattern.Invalid) {
    size += 1
    guard program.count <= Self.programLimit, size <= Self.sizeLimit else {
      throw Pattern.Invalid(reason: "expression too large")
    }
    switch node {
    case .empty: break
    case .characters(let characters): program.append(.characters(characters))
    case .assertion(let assertion): program.append(.assert(assertion))
    case .sequence(let parts): for part in parts { try emit(part) }
    case .alternatives(let branches): try emitAlternatives(branches[...])
    case .group(let inner, let number):
      program.append(.save(2 * number))
      try emit(inner)
      program.append(.save(2 * number + 1))
    case .repetition(let inner, let minimum, let maximum, let isLazy):
      for _ in 0..<minimum { try emit(inner) }
      if let maximum {
        for _ in minimum..<max(maximum, minimum) { try emitOptional(inner, isLazy) }
      } else {
        let start = program.count
        program.append(.match)
        try emit(inner)
        program.append(.jump(start))
        program[start] = choice(start + 1, program.count, isLazy)
      }
    }
  }

  /// A branch that enters or skips a repetition; the first alternative has priority.
  private func choice(_ inside: Int, _ outside: Int, _ isLazy: Bool) -> Pattern.Instruction {
    isLazy ? .split(outside, inside) : .split(inside, outside)
  }

  private mutating func emitOptional(
    _ inner: PatternNode, _ isLazy: Bool
  ) throws(Pattern.Invalid) {
    let start = program.count
    program.append(.match)
    try emit(inner)
    program[start] = choice(start + 1, program.count, isLazy)
  }

  private mutating func emitAlternatives(
    _ branches: ArraySlice<PatternNode>
  ) throws(Pattern.Invalid) {
    guard let first = branches.first else { return }
    guard branches.count > 1 else { return try emit(first) }
    let split = program.count
    program.append(.match)
    try emit(first)
    let jump = program.count
    program.append(.match)
    program[split] = .split(split + 1, program.count)
    try emitAlternatives(branches.dropFirst())
    program[jump] = .jump(program.count)
  }
}
