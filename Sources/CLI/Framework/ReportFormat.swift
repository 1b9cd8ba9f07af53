/// The `-format` of commands that print for people or for programs.
enum ReportFormat {
  static let flag = Flag.string("format", default: "pretty", "Output format: pretty or json.")

  static func isJSON(_ invocation: Invocation) throws -> Bool {
    guard ["pretty", "json"].contains(invocation[flag]) else {
      throw CommandFailure("Unknown -format: choose pretty or json")
    }
    return invocation[flag] == "json"
  }
}
