/// Compiles a pattern's syntax tree into a program.
struct PatternCompiler {
  static let programMax = 100_000

  /// Empty subpatterns produce no instructions, however often they are repeated.
  private static let sizeMax = 2 * programMax
  /// RE2 gives up at about 699,000 instructions with its default of 8 MiB, which Envoy uses.
  private static let byteStateMax = 680_000

  private(set) var program: [Pattern.Instruction] = []
  private(set) var size = 0
  /// What classes add to the size of RE2's program.
  private var byteStates = 0

  init(_ node: PatternNode) throws(Pattern.Invalid) {
    try emit(node)
    program.append(.match)
  }

  /// Errs on the side of false, by a few percent for large classes.
  var fitsRE2: Bool { byteStates + program.count + size <= Self.byteStateMax }

  private mutating func emit(_ node: PatternNode) throws(Pattern.Invalid) {
    size += 1
    guard program.count <= Self.programMax, size <= Self.sizeMax else { throw .tooLarge }
    switch node {
    case .characters(let characters, let states):
      program.append(.characters(characters))
      byteStates += states
    case .anyByte: program.append(.anyByte)
    case .assertion(let assertion): program.append(.assert(assertion))
    case .sequence(let parts): for part in parts { try emit(part) }
    case .alternatives(let branches): try emitAlternatives(branches)
    case .group(let inner, let number):
      program.append(.save(2 * number))
      try emit(inner)
      program.append(.save(2 * number + 1))
    case .repetition(let inner, let minimum, let maximum, let isLazy):
      try emitRepetition(inner, minimum, maximum, isLazy)
    }
  }

  /// An instruction to be filled in when its target is known.
  private mutating func reserve() -> Int {
    program.append(.match)
    return program.count - 1
  }

  private mutating func emitRepetition(
    _ inner: PatternNode, _ minimum: Int, _ maximum: Int?, _ isLazy: Bool
  ) throws(Pattern.Invalid) {
    func choice(_ inside: Int, _ outside: Int) -> Pattern.Instruction {
      isLazy ? .split(outside, inside) : .split(inside, outside)
    }
    var exits: [Int] = []
    var lastCopy = program.count
    for copy in 0..<(maximum ?? max(minimum, 1)) {
      if copy >= minimum { exits.append(reserve()) }
      lastCopy = program.count
      try emit(inner)
    }
    if maximum == nil { program.append(choice(lastCopy, program.count + 1)) }
    for exit in exits { program[exit] = choice(exit + 1, program.count) }
  }

  private mutating func emitAlternatives(_ branches: [PatternNode]) throws(Pattern.Invalid) {
    var exits: [Int] = []
    for branch in branches.dropLast() {
      let split = reserve()
      try emit(branch)
      exits.append(reserve())
      program[split] = .split(split + 1, program.count)
    }
    if let last = branches.last { try emit(last) }
    for exit in exits { program[exit] = .jump(program.count) }
  }
}
