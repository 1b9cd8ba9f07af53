import Model

/// Parses the settings of an auth method, with case-insensitive names. Errors are collected and reported together.
struct SettingsReader {
  private var rest: [String: (name: String, value: Dynamic)] = [:]
  private var problems: [String] = []

  init(_ settings: DynamicMap) {
    for (name, value) in settings.members { rest[name.lowercased()] = (name, value) }
  }

  private mutating func take(_ name: String) -> Dynamic? {
    guard let value = rest.removeValue(forKey: name.lowercased())?.value else { return nil }
    if case .null = value { return nil }
    return value
  }

  private mutating func mismatch(_ name: String, _ expected: String) {
    problems.append("'\(name)' must be \(expected)")
  }

  mutating func string(_ name: String) -> String {
    guard let value = take(name) else { return "" }
    if let text = value.settingText { return text }
    mismatch(name, "text")
    return ""
  }

  /// A single string is treated as a list of one.
  mutating func strings(_ name: String) -> [String] {
    guard let value = take(name) else { return [] }
    var list: [String] = []
    for element in value.array ?? [value] {
      if let text = element.settingText { list.append(text) } else { mismatch(name, "text") }
    }
    return list
  }

  mutating func map(_ name: String) -> StringMap {
    guard let value = take(name) else { return StringMap() }
    guard let members = value.object else {
      mismatch(name, "an object with string values")
      return StringMap()
    }
    var map = StringMap()
    for (key, value) in members {
      if let text = value.settingText { map[key] = text } else { mismatch("\(name)[\(key)]", "text") }
    }
    return map
  }

  /// A block of further settings; nil if it is absent.
  mutating func block(_ name: String) -> SettingsReader? {
    guard let value = take(name) else { return nil }
    guard let members = value.object else {
      mismatch(name, "an object")
      return nil
    }
    return SettingsReader(DynamicMap(members))
  }

  mutating func bool(_ name: String, default standard: Bool = false) -> Bool {
    guard let value = take(name) else { return standard }
    switch value {
    case .bool(let flag): return flag
    case .string("true"), .string("1"), .string("t"): return true
    case .string("false"), .string("0"), .string("f"), .string(""): return false
    default:
      mismatch(name, "true or false")
      return false
    }
  }

  mutating func int(_ name: String) -> Int64 {
    guard let value = take(name) else { return 0 }
    if let number = value.int { return number }
    if let text = value.string {
      if let number = Int64(text) { return number }
      problems.append("'\(name)' must be a whole number, not \(text.goQuoted)")
    } else {
      mismatch(name, "a whole number")
    }
    return 0
  }

  /// A leeway: zero means `standard`, a negative value none. Consul documents numbers as seconds but treats them as
  /// nanoseconds; so numbers too large for seconds count as nanoseconds.
  mutating func leeway(_ name: String, standard: GoDuration) -> GoDuration {
    let value: Int64
    if let text = rest[name.lowercased()]?.value.string, let duration = GoDuration(text) {
      _ = take(name)
      value = duration.nanoseconds
    } else {
      let number = int(name)
      value = number < Self.nanosecondsFrom ? max(number, -1) * 1_000_000_000 : number
    }
    return value == 0 ? standard : value < 0 ? .zero : GoDuration(nanoseconds: value)
  }

  /// One second in nanoseconds; as seconds, it would be 31 years.
  private static let nanosecondsFrom: Int64 = 1_000_000_000

  /// - Throws: `AuthenticationError.undecodable` for invalid values and unknown settings.
  func finish() throws(AuthenticationError) {
    var all = problems
    if !rest.isEmpty {
      let names = rest.values.map(\.name).sorted(by: bytewiseLess)
      all.append("'' has invalid keys: \(names.joined(separator: ", "))")
    }
    if !all.isEmpty { throw .undecodable(all) }
  }
}

extension Dynamic {
  fileprivate var settingText: String? { bool.map { $0 ? "1" : "0" } ?? scalarText }
}
