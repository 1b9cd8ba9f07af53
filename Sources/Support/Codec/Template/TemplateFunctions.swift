/// The functions that templates may call.
enum TemplateFunctions {
  static let names = [
    "and", "or", "not", "eq", "ne", "lt", "le", "gt", "ge", "len", "index", "slice", "print", "println", "printf",
  ]
  private static let widthMax = 1000

  /// Nil if the arguments do not suit the function.
  static func call(_ name: String, _ arguments: [Dynamic]) -> Dynamic? {
    if name == "println" { return .string(arguments.map(\.printed).joined(separator: " ") + "\n") }
    guard let first = arguments.first else { return nil }
    let rest = arguments.dropFirst()
    switch (name, rest.count) {
    case ("and", _): return arguments.first { !$0.isTrue } ?? arguments.last
    case ("or", _): return arguments.first(where: \.isTrue) ?? arguments.last
    case ("not", 0): return .bool(!first.isTrue)
    case ("eq", 1...):
      let orders = rest.map { order(first, $0) }
      return orders.contains(nil) ? nil : .bool(orders.contains(0))
    case ("ne", 1): return order(first, arguments[1]).map { .bool($0 != 0) }
    case ("lt", 1): return order(first, arguments[1]).map { .bool($0 < 0) }
    case ("le", 1): return order(first, arguments[1]).map { .bool($0 <= 0) }
    case ("gt", 1): return order(first, arguments[1]).map { .bool($0 > 0) }
    case ("ge", 1): return order(first, arguments[1]).map { .bool($0 >= 0) }
    case ("len", 0): return (first.array?.count ?? first.string?.utf8.count).map { .int(Int64($0)) }
    case ("index", 1):
      guard let list = first.array, let place = arguments[1].int, (0..<Int64(list.count)).contains(place) else {
        return nil
      }
      return list[Int(place)]
    case ("slice", 0...2): return slice(first, Array(rest))
    case ("print", _):
      // Go separates two values unless one is a string.
      var text = first.printed
      for (previous, value) in zip(arguments, rest) {
        if previous.string == nil, value.string == nil { text += " " }
        text += value.printed
      }
      return .string(text)
    case ("printf", _): return first.string.flatMap { format($0, rest) }.map(Dynamic.string)
    default: return nil
    }
  }

  /// The elements or bytes from the first bound up to the second.
  private static func slice(_ whole: Dynamic, _ bounds: [Dynamic]) -> Dynamic? {
    guard let count = whole.array?.count ?? whole.string?.utf8.count,
      let start = bounds.isEmpty ? 0 : bounds[0].int, let end = bounds.count < 2 ? Int64(count) : bounds[1].int,
      0 <= start, start <= end, end <= count
    else { return nil }
    let range = Int(start)..<Int(end)
    if let list = whole.array { return .array(Array(list[range])) }
    return whole.string.map { .string(String(decoding: Array($0.utf8)[range], as: UTF8.self)) }
  }

  /// Negative if the first is less; nil for values of different types.
  private static func order(_ a: Dynamic, _ b: Dynamic) -> Int? {
    switch (a, b) {
    case (.int(let a), .int(let b)): a == b ? 0 : a < b ? -1 : 1
    case (.bool(let a), .bool(let b)): (a ? 1 : 0) - (b ? 1 : 0)
    case (.string(let a), .string(let b)):
      a.utf8.elementsEqual(b.utf8) ? 0 : a.utf8.lexicographicallyPrecedes(b.utf8) ? -1 : 1
    default: nil
    }
  }

  /// Knows `%s`, `%d`, `%t`, `%v`, `%q`, `%x` and `%%`, with a width as in `%3d`, `%03d` and `%-3d`.
  private static func format(_ pattern: String, _ values: ArraySlice<Dynamic>) -> String? {
    var values = values
    var rest = pattern.unicodeScalars[...]
    var text = ""
    while let scalar = rest.popFirst() {
      guard scalar == "%" else {
        text.unicodeScalars.append(scalar)
        continue
      }
      let layout = String(rest.prefix { $0 == "-" || ("0"..."9").contains($0) })
      rest = rest.dropFirst(layout.utf8.count)
      let verb = rest.popFirst()
      if verb == "%" {
        text += "%"
        continue
      }
      guard let value = values.popFirst(), let width = layout.isEmpty ? 0 : Int(layout), width.magnitude <= widthMax
      else { return nil }
      let part: String
      switch (verb, value) {
      case ("s", .string), ("s", .object), ("d", .int), ("t", .bool), ("v", _): part = value.printed
      case ("q", .string(let string)): part = string.goQuoted
      case ("x", .int(let number)): part = String(number, radix: 16)
      default: return nil
      }
      let padding = String(repeating: layout.hasPrefix("0") ? "0" : " ", count: max(abs(width) - part.count, 0))
      text += width < 0 ? part + padding : padding + part
    }
    return values.isEmpty ? text : nil
  }
}

extension Dynamic {
  /// As a condition of a template.
  var isTrue: Bool {
    switch self {
    case .bool(let flag): flag
    case .int(let number): number != 0
    case .string(let text): !text.isEmpty
    case .array(let elements): !elements.isEmpty
    default: true
    }
  }

  /// As a template writes it. An object describes itself in its field `String`.
  var printed: String {
    guard let elements = array else { return string ?? self["String"]?.string ?? json }
    return "[\(elements.map(\.printed).joined(separator: " "))]"
  }
}
