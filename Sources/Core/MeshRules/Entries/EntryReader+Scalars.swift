import Model

/// Conversions between scalar types.
extension EntryReader {
  mutating func scalar(_ value: Dynamic, _ shape: Shape, path: String) -> Dynamic {
    switch (shape, value) {
    case (_, .null): return .null
    case (.string, .string), (.bool, .bool), (.int, .int), (.uint, .uint), (.double, .double), (.double, .int):
      return value
    case (.string, .bool(let flag)): return .string(flag ? "1" : "0")
    case (.string, .int(let number)): return .string(String(number))
    case (.string, .uint(let number)): return .string(String(number))
    case (.string, .double(let number)): return .string(number.plainText)
    case (.bool, .int(let number)): return .bool(number != 0)
    case (.bool, .uint(let number)): return .bool(number != 0)
    case (.bool, .double(let number)): return .bool(number != 0)
    case (.bool, .string(let text)): return bool(text, path: path)
    case (.int, _), (.uint, _): return integer(value, shape, path: path)
    case (.double, .uint(let number)): return .double(Double(number))
    case (.double, .bool(let flag)): return .int(flag ? 1 : 0)
    case (.double, .string(let text)):
      if text.isEmpty { return .int(0) }
      if let number = Double(text), number.isFinite { return .double(number) }
      return refuse("'\(path)' must be a number, not \(text.goQuoted)")
    default: return mismatch(value, shape, path: path)
    }
  }

  private mutating func bool(_ text: String, path: String) -> Dynamic {
    if text.isEmpty { return .bool(false) }
    guard let flag = Bool(goText: text) else { return refuse("'\(path)' must be true or false, not \(text.goQuoted)") }
    return .bool(flag)
  }

  private mutating func integer(_ value: Dynamic, _ shape: Shape, path: String) -> Dynamic {
    let isSigned = if case .int = shape { true } else { false }
    switch value {
    case .int(let number):
      if isSigned || number >= 0 { return value }
      return refuse("'\(path)' must be 0 or more, not \(number)")
    case .uint(let number): return isSigned ? .int(Int64(clamping: number)) : value
    case .double(let number):
      if !isSigned, number < 0 { return refuse("'\(path)' must be 0 or more, not \(number.plainText)") }
      guard let whole = Int64(exactly: number.rounded(.towardZero)) else {
        return refuse("'\(path)' is too large for a whole number: \(number.plainText)")
      }
      return .int(whole)
    case .bool(let flag): return .int(flag ? 1 : 0)
    case .string(let text):
      if text.isEmpty { return .int(0) }
      if isSigned, let number = Int64(text) { return .int(number) }
      if !isSigned, let number = UInt64(text) { return .uint(number) }
      return refuse("'\(path)' must be a whole number\(isSigned ? "" : " of 0 or more"), not \(text.goQuoted)")
    default: return mismatch(value, shape, path: path)
    }
  }

  private mutating func mismatch(_ value: Dynamic, _ shape: Shape, path: String) -> Dynamic {
    let expected =
      switch shape {
      case .string: "a string"
      case .bool: "true or false"
      case .int, .uint: "a whole number"
      default: "a number"
      }
    return refuse("'\(path)' must be \(expected), not \(value.typeName)")
  }

  // MARK: Opaque maps

  mutating func opaqueMap(_ value: Dynamic, path: String) -> Dynamic {
    var value = value
    if case .array(let elements) = value, elements.count < 2 { value = elements.first ?? .null }
    switch value {
    case .null: return .null
    case .object: return opaque(value, path: path)
    default: return refuse("'\(path)' must be an object, not \(value.typeName)")
    }
  }

  /// Opaque configuration is kept unchanged, except for numbers, since JSON does not distinguish integers, and HCL blocks.
  /// `null` in a list is dropped.
  private mutating func opaque(_ value: Dynamic, path: String) -> Dynamic {
    switch value {
    case .int(let number): return blocks ? value : .double(Double(number))
    case .uint(let number): return blocks ? value : .double(Double(number))
    case .object(let members):
      return .object(DynamicObject(members.map { ($0.key, opaque($0.value, path: "\(path)[\($0.key)]")) }))
    case .array(let elements):
      if blocks, elements.count == 1, case .object = elements[0] { return opaque(elements[0], path: path) }
      return .array(
        elements.enumerated().map { (index, element) in
          if case .null = element { return refuse("'\(path)[\(index)]' must not be null") }
          return opaque(element, path: "\(path)[\(index)]")
        })
    default: return value
    }
  }
}

extension Dynamic {
  /// The type of a value, for error messages.
  var typeName: String {
    switch self {
    case .null: "null"
    case .bool: "a boolean"
    case .int, .uint, .double: "a number"
    case .string: "a string"
    case .array: "a list"
    case .object: "an object"
    }
  }

  /// A scalar as a string, without quotes; other values as JSON.
  var plainText: String {
    switch self {
    case .bool(let flag): flag ? "true" : "false"
    case .int(let number): String(number)
    case .uint(let number): String(number)
    case .double(let number): number.plainText
    case .string(let text): text
    case .null, .array, .object: json
    }
  }
}

extension Double {
  /// Without a decimal point for whole numbers.
  var plainText: String {
    if let whole = Int64(exactly: self) { return String(whole) }
    return "\(self)"
  }
}
