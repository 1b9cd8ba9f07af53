/// A value that filter expressions can inspect: a record, or a view of several.
public protocol Filterable {
  /// The top-level selectors and their shapes.
  static var filterMembers: [(name: String, shape: Shape)] { get }
  /// The value of `filterMembers[index]`.
  func filterMember(_ index: Int) -> Selected
}

extension Record {
  public static var filterMembers: [(name: String, shape: Shape)] {
    schema.fields.map { ($0.name, $0.filterShape) }
  }

  public func filterMember(_ index: Int) -> Selected { select(Self.schema.fields[index]) }
}

extension Field {
  var filterShape: Shape { options.contains(.notSelectable) ? .hidden : type.shape }
}

/// Checks the syntax of filter expressions without resolving their selectors.
public enum FilterSyntax {
  /// - Throws: `FilterError` for a syntax error.
  public static func check(_ text: String) throws(FilterError) { _ = try FilterParser.parse(text) }
}

/// A filter expression bound to the fields of a type, ready to be evaluated for each element of a result.
public struct Filter<Root: Filterable>: Sendable {
  private let root: BoundFilter

  /// - Throws: `FilterError` for a syntax error, an unknown selector, or an operator or value of the wrong type.
  public init(_ text: String) throws(FilterError) {
    // Limits the total size of the expression's patterns.
    var compilation = WorkBudget(steps: 100_000)
    root = try BoundFilter(try FilterParser.parse(text), Root.filterMembers, &compilation)
  }

  /// Evaluates the filter for one element. Exceeding the budget counts as no match.
  public func matches(_ element: Root) -> Bool {
    var budget = WorkBudget(elements: 1)
    return (try? matches(element, &budget)) ?? false
  }

  /// - Throws: `tooExpensive` if the budget runs out.
  public func matches(_ element: Root, _ budget: inout WorkBudget) throws(FilterError) -> Bool {
    let result = root.matches(&budget) { element.filterMember($0) }
    if budget.isExhausted { throw .tooExpensive }
    return result
  }

  /// The matching elements.
  ///
  /// - Parameter budget: nil for the default for this number of elements.
  /// - Throws: `tooExpensive` if the budget runs out.
  public func select<Element>(
    from elements: [Element], budget: WorkBudget? = nil, _ root: (Element) -> Root
  ) throws(FilterError) -> [Element] {
    var budget = budget ?? WorkBudget(elements: elements.count)
    var selected: [Element] = []
    for element in elements where try matches(root(element), &budget) { selected.append(element) }
    return selected
  }
}

/// An expression whose selectors are resolved and whose values are converted.
private indirect enum BoundFilter: Sendable {
  case or(BoundFilter, BoundFilter)
  case and(BoundFilter, BoundFilter)
  case not(BoundFilter)
  case match(member: Int, [FilterStep], FilterTest, negated: Bool)

  init(
    _ expression: FilterExpression, _ members: [(name: String, shape: Shape)], _ budget: inout WorkBudget
  ) throws(FilterError) {
    switch expression {
    case .or(let a, let b): self = .or(try BoundFilter(a, members, &budget), try BoundFilter(b, members, &budget))
    case .and(let a, let b): self = .and(try BoundFilter(a, members, &budget), try BoundFilter(b, members, &budget))
    case .not(let inner): self = .not(try BoundFilter(inner, members, &budget))
    case .match(let selector, let comparison, let value):
      guard let member = members.firstIndex(where: { $0.name == selector[0] }) else {
        throw .invalidSelector(selector[0])
      }
      let (steps, shape) = try Self.resolve(selector, from: members[member].shape)
      let positive = comparison.positive
      let test = try FilterTest(
        comparison, positive.operator, value, shape: shape, selector: selector.joined(separator: "."))
      if case .matches(let pattern) = test, !budget.spend(pattern.size) { throw .tooExpensive }
      self = .match(member: member, steps, test, negated: positive.negated)
    }
  }

  /// Resolves the rest of a selector into steps, starting at the value of its first name.
  private static func resolve(
    _ selector: [String], from first: Shape
  ) throws(FilterError) -> ([FilterStep], Shape) {
    var shape = first
    var steps: [FilterStep] = []
    if case .hidden = shape { throw .invalidSelector(selector[0]) }
    for depth in 1..<max(selector.count, 1) {
      let name = selector[depth]
      switch shape {
      case .record(let fields), .records(let fields):
        guard let field = fields.first(where: { $0.name == name }) else { throw invalid(selector, depth) }
        shape = field.filterShape
        steps.append(.field(field))
        if case .hidden = shape { throw invalid(selector, depth) }
      case .map:
        shape = .string
        steps.append(.key(name))
      case .lists:
        shape = .strings
        steps.append(.key(name))
      case .recordMap(let fields):
        shape = .record(fields)
        steps.append(.key(name))
      default: throw invalid(selector, depth)
      }
    }
    return (steps, shape)
  }

  private static func invalid(_ selector: [String], _ depth: Int) -> FilterError {
    .invalidSelector(selector[...depth].joined(separator: "."))
  }

  func matches(_ budget: inout WorkBudget, _ member: (Int) -> Selected) -> Bool {
    switch self {
    case .or(let a, let b): a.matches(&budget, member) || b.matches(&budget, member)
    case .and(let a, let b): a.matches(&budget, member) && b.matches(&budget, member)
    case .not(let inner): !inner.matches(&budget, member)
    case .match(let index, let steps, let test, let negated):
      !budget.isExhausted && Self.test(member(index), steps[...], test, negated, &budget)
    }
  }

  private static func test(
    _ value: Selected, _ steps: ArraySlice<FilterStep>, _ test: FilterTest, _ negated: Bool, _ budget: inout WorkBudget
  ) -> Bool {
    guard budget.spend(10 + value.length) else { return false }
    // A list of records matches if any element does, for negated operators too.
    if case .records(let records) = value, !steps.isEmpty {
      return records.contains { Self.test(.record($0), steps, test, negated, &budget) }
    }
    guard let step = steps.first else { return test.holds(for: value, &budget) != negated }
    let rest = steps.dropFirst()
    switch (step, value) {
    case (.field(let field), .record(let record)): return Self.test(record.select(field), rest, test, negated, &budget)
    case (.key(let key), .map(let map)):
      return Self.test(map[key].map { .string($0) } ?? .absent, rest, test, negated, &budget)
    case (.key(let key), .lists(let lists)):
      return Self.test(lists[key].map { .strings($0) } ?? .absent, rest, test, negated, &budget)
    case (.key(let key), .recordMap(let members)):
      let found = members.first { $0.key == key }
      return Self.test(found.map { .record($0.value) } ?? .absent, rest, test, negated, &budget)
    default: return negated
    }
  }
}

/// One step of a selector after its first name.
private enum FilterStep: Sendable {
  case field(Field)
  case key(String)
}

/// A comparison whose operand is converted to the type of the selected field.
private enum FilterTest: Sendable {
  case string(String), int(Int64), uint(UInt64), double(Double), bool(Bool)
  case contains(String)
  case isEmpty
  case matches(Pattern)

  init(
    _ written: FilterOperator, _ positive: FilterOperator, _ value: String, shape: Shape, selector: String
  ) throws(FilterError) {
    func coerced<T>(_ type: String, _ convert: (String) -> T?) throws(FilterError) -> T {
      guard let result = convert(value) else {
        throw .notCoercible(
          value: value, selector: selector, reason: "strconv.\(type): parsing \"\(value)\": invalid syntax")
      }
      return result
    }
    switch (positive, shape) {
    case (.equal, .string): self = .string(value)
    case (.equal, .int): self = .int(try coerced("ParseInt") { Int64($0) })
    case (.equal, .uint): self = .uint(try coerced("ParseUint") { UInt64($0) })
    case (.equal, .double): self = .double(try coerced("ParseFloat") { Double($0) })
    case (.equal, .bool): self = .bool(try coerced("ParseBool") { Bool(goText: $0) })
    case (.contains, .string), (.contains, .strings), (.contains, .map), (.contains, .lists),
      (.contains, .recordMap):
      self = .contains(value)
    case (.isEmpty, .strings), (.isEmpty, .map), (.isEmpty, .lists), (.isEmpty, .records),
      (.isEmpty, .recordMap):
      self = .isEmpty
    case (.matches, .string):
      do throws(Pattern.Invalid) {
        self = .matches(try Pattern(value))
      } catch {
        throw .invalidPattern(value, reason: error.reason)
      }
    default: throw .invalidOperator(written.rawValue, selector: selector)
    }
  }

  func holds(for value: Selected, _ budget: inout WorkBudget) -> Bool {
    switch (self, value) {
    case (.string(let wanted), .string(let text)): text == wanted
    case (.int(let wanted), .int(let number)): number == wanted
    case (.uint(let wanted), .uint(let number)): number == wanted
    case (.double(let wanted), .double(let number)): number == wanted
    case (.bool(let wanted), .bool(let flag)): flag == wanted
    case (.contains(let part), .string(let text)): text.containsBytes(of: part)
    case (.contains(let element), .strings(let list)): list.contains(element)
    case (.contains(let key), .map(let map)): map[key] != nil
    case (.contains(let key), .lists(let lists)): lists[key] != nil
    case (.contains(let key), .recordMap(let members)): members.contains { $0.key == key }
    case (.isEmpty, .absent): true
    case (.isEmpty, .strings(let list)): list.isEmpty
    case (.isEmpty, .map(let map)): map.isEmpty
    case (.isEmpty, .lists(let lists)): lists.isEmpty
    case (.isEmpty, .records(let records)): records.isEmpty
    case (.isEmpty, .recordMap(let members)): members.isEmpty
    case (.matches(let pattern), .string(let text)): pattern.matches(text, &budget)
    default: false
    }
  }
}

extension Selected {
  /// The number of bytes or elements that a comparison may have to examine.
  fileprivate var length: Int {
    switch self {
    case .string(let text): text.utf8.count
    case .strings(let list): list.count
    case .map(let map): map.count
    case .records(let records): records.count
    case .recordMap(let members): members.count
    default: 0
    }
  }
}

extension String {
  /// Substring search in linear time (Knuth, Morris, Pratt: "Fast Pattern Matching in Strings", 1977).
  fileprivate func containsBytes(of part: String) -> Bool {
    if part.isEmpty { return true }
    if part.utf8.count > utf8.count { return false }
    let part = Array(part.utf8)
    // For each prefix of `part`, the length of its longest proper prefix that is also a suffix.
    var borders = [0]
    var matched = 0
    for byte in part.dropFirst() {
      while matched > 0, part[matched] != byte { matched = borders[matched - 1] }
      if part[matched] == byte { matched += 1 }
      borders.append(matched)
    }
    matched = 0
    for byte in utf8 {
      while matched > 0, part[matched] != byte { matched = borders[matched - 1] }
      if part[matched] == byte { matched += 1 }
      if matched == part.count { return true }
    }
    return false
  }
}
