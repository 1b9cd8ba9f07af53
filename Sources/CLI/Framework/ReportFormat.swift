import Model

/// The `-format` of commands that print for people or for programs.
enum ReportFormat {
  private static let names = ["pretty", "json"]
  static let flag = Flag.string("format", default: "pretty", "Output format: pretty or json.").offering(.fixed(names))

  static func isJSON(_ invocation: Invocation) throws -> Bool {
    guard names.contains(invocation[flag]) else { throw CommandFailure("Unknown -format: choose pretty or json") }
    return invocation[flag] == "json"
  }

  /// Like `isJSON(_:)`, but the failure repeats an unknown name and suggests a similar one.
  static func isJSON(named name: String) throws -> Bool {
    guard names.contains(name) else { throw CommandFailure("Unknown format: \(name)" + name.suggestion(among: names)) }
    return name == "json"
  }
}
