/// A regular expression given by the user. It is either only validated here and evaluated by agents, or matched against short
/// strings.
struct RegularExpression {
  private let regex: Regex<AnyRegexOutput>

  /// - Throws: `CommandFailure` whose text starts with `prefix`.
  init(_ pattern: String, errorPrefix prefix: String) throws(CommandFailure) {
    do {
      regex = try Regex(pattern)
    } catch {
      throw CommandFailure("\(prefix): error parsing regexp: \(Self.reason(pattern))")
    }
  }

  /// Whether the expression matches any part of the text.
  func matches(_ text: String) -> Bool {
    (try? regex.firstMatch(in: text)) != nil
  }

  /// Why a pattern is invalid: an unmatched bracket, or something else.
  private static func reason(_ pattern: String) -> String {
    var groups = 0
    var openClass: String.Index?
    var index = pattern.startIndex
    while index < pattern.endIndex {
      switch pattern[index] {
      case "\\": index = pattern.index(after: index)
      case "[" where openClass == nil: openClass = index
      case "]": openClass = nil
      case "(" where openClass == nil: groups += 1
      case ")" where openClass == nil: groups -= 1
      default: break
      }
      guard groups >= 0 else { return "unexpected ): `\(pattern)`" }
      guard index < pattern.endIndex else { return "trailing backslash at end of expression: ``" }
      index = pattern.index(after: index)
    }
    if let openClass { return "missing closing ]: `\(pattern[openClass...])`" }
    if groups > 0 { return "missing closing ): `\(pattern)`" }
    return "invalid expression: `\(pattern)`"
  }
}
