import Model

/// The kind of value that an option accepts. Used to explain a value of the wrong type.
enum ExpectedValue {
  case bool, int, double, text, duration, list, block

  /// Returns a message that says which value was found, and how to write it correctly.
  func mismatch(_ path: String, _ value: Dynamic) -> String {
    "'\(path)' must be \(words), not \(Self.words(for: value))" + (remedy(for: value).map { ": \($0)" } ?? "")
  }

  private var words: String {
    switch self {
    case .bool: "true or false"
    case .int: "a whole number"
    case .double: "a number"
    case .text: "text in quotes"
    case .duration: "a duration"
    case .list: "a list"
    case .block: "a block in braces"
    }
  }

  private func remedy(for value: Dynamic) -> String? {
    switch (self, value) {
    case (.duration, .int(let number)): "write it with a unit, such as \"\(number)s\""
    case (.text, .int), (.text, .bool), (.text, .double): "write \"\(value.json)\""
    case (.list, .string): "write [\(Self.isSecret(value) ? "\"…\"" : value.json)]"
    case (.block, .array(let elements)) where elements.allSatisfy { $0.object != nil }: "it may be given only once"
    default: nil
    }
  }

  private static func words(for value: Dynamic) -> String {
    switch value {
    case .array: "a list"
    case .object: "a block"
    default: isSecret(value) ? "text" : value.json
    }
  }

  /// Whether the value must be hidden in messages. A cloud auto-join query may contain credentials.
  private static func isSecret(_ value: Dynamic) -> Bool {
    value.string.map { $0.contains("provider=") || $0.contains("exec=") } ?? false
  }
}
