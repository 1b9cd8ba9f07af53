import Model

/// Why a flag's value is invalid.
enum FlagValueError: Error, Equatable {
  case syntax
  case range
  /// A flag-specific message.
  case message(String)

  var text: String {
    switch self {
    case .syntax: "parse error"
    case .range: "value out of range"
    case .message(let text): text
    }
  }
}

/// A flag of a command: its name, help, default and parser.
struct Flag<Value: Sendable>: Sendable {
  let name: String
  /// The placeholder for the value in help (`-name=<value>`); nil for a switch.
  let placeholder: String?
  let help: String
  let defaultValue: Value
  /// The default shown in the list of flags; nil to omit it.
  let shownDefault: String?
  var valueSource: ValueSource?
  /// Adds one occurrence of the flag to the value so far.
  let take: @Sendable (String, inout Value) throws(FlagValueError) -> Void
}

extension Flag {
  /// The same flag, with values for completion.
  func offering(_ source: ValueSource) -> Flag {
    var flag = self
    flag.valueSource = source
    return flag
  }
}

extension Flag where Value == Bool {
  /// A switch: `-name`, `-name=false`.
  static func bool(_ name: String, default defaultValue: Bool = false, _ help: String) -> Flag {
    Flag(
      name: name, placeholder: nil, help: help, defaultValue: defaultValue,
      shownDefault: defaultValue ? "true" : nil
    ) { text, value throws(FlagValueError) in
      guard let parsed = Bool(goText: text) else { throw .syntax }
      value = parsed
    }
  }
}

extension Flag where Value == String {
  static func string(
    _ name: String, placeholder: String = "string", default defaultValue: String = "", _ help: String
  ) -> Flag {
    Flag(
      name: name, placeholder: placeholder, help: help, defaultValue: defaultValue,
      shownDefault: defaultValue.isEmpty ? nil : "\"\(defaultValue)\""
    ) { text, value throws(FlagValueError) in value = text }
  }
}

extension Flag where Value == String? {
  /// A string that is nil if not given.
  static func optional(_ name: String, placeholder: String = "value", _ help: String) -> Flag {
    Flag(name: name, placeholder: placeholder, help: help, defaultValue: nil, shownDefault: nil) {
      text, value throws(FlagValueError) in value = text
    }
  }
}

extension Flag where Value == UInt64 {
  static func uint(_ name: String, _ help: String) -> Flag {
    Flag(name: name, placeholder: "uint", help: help, defaultValue: 0, shownDefault: nil) {
      text, value throws(FlagValueError) in
      value = try parseInteger(text)
    }
  }
}

extension Flag where Value == Int {
  static func int(_ name: String, default defaultValue: Int = 0, _ help: String) -> Flag {
    Flag(
      name: name, placeholder: "int", help: help, defaultValue: defaultValue,
      shownDefault: defaultValue == 0 ? nil : String(defaultValue)
    ) { text, value throws(FlagValueError) in
      value = try parseInteger(text)
    }
  }
}

extension Flag where Value == GoDuration {
  static func duration(_ name: String, default defaultValue: GoDuration = .zero, _ help: String) -> Flag {
    Flag(
      name: name, placeholder: "duration", help: help, defaultValue: defaultValue,
      shownDefault: defaultValue == .zero ? nil : defaultValue.description
    ) {
      text, value throws(FlagValueError) in
      guard let parsed = GoDuration(text) else { throw .syntax }
      value = parsed
    }
  }
}

extension Flag where Value == [String] {
  /// May be given several times.
  static func strings(_ name: String, placeholder: String = "value", _ help: String) -> Flag {
    Flag(name: name, placeholder: placeholder, help: help, defaultValue: [], shownDefault: nil) {
      text, value throws(FlagValueError) in value.append(text)
    }
  }
}

extension Flag where Value == [String: String] {
  /// `key=value`, may be given several times; the last one takes precedence.
  static func map(_ name: String, placeholder: String = "key=value", _ help: String) -> Flag {
    Flag(name: name, placeholder: placeholder, help: help, defaultValue: [:], shownDefault: nil) {
      text, value throws(FlagValueError) in
      guard let equals = text.firstIndex(of: "=") else {
        throw .message("No '=' value in argument: \(text)")
      }
      value[String(text[..<equals])] = String(text[text.index(after: equals)...])
    }
  }
}

/// Parses an integer in the notations of Consul's flags: decimal, `0x`, `0o` or a leading zero, `0b`, with `_` between digits.
func parseInteger<Number: FixedWidthInteger>(_ text: String) throws(FlagValueError) -> Number {
  var digits = Substring(text)
  var negative = false
  if let sign = digits.first, sign == "-" || sign == "+" {
    guard Number.isSigned else { throw .syntax }
    negative = sign == "-"
    digits = digits.dropFirst()
  }
  var radix = 10
  if digits.first == "0" && digits.count > 1 {
    let body = digits.dropFirst()
    switch body.first {
    case "x", "X":
      radix = 16
      digits = body.dropFirst()
    case "b", "B":
      radix = 2
      digits = body.dropFirst()
    case "o", "O":
      radix = 8
      digits = body.dropFirst()
    default:
      radix = 8
      digits = body
    }
  }
  if digits.first != "_" && digits.last != "_" { digits.removeAll { $0 == "_" } }
  guard !digits.isEmpty, digits.allSatisfy({ $0.isASCII && Int(String($0), radix: radix) != nil }) else {
    throw .syntax
  }
  guard let number = Number((negative ? "-" : "") + digits, radix: radix) else { throw .range }
  return number
}
