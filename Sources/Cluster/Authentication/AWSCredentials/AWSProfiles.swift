/// The profiles in the shared files of the AWS tools: `~/.aws/credentials` and `~/.aws/config`.
struct AWSProfiles: Sendable {
  /// Settings by lower-case name.
  private var profiles: [String: [String: String]] = [:]

  /// - Parameters:
  ///   - credentials: the credentials file, with sections like `[ops]`. It takes precedence.
  ///   - configuration: the configuration file, with sections like `[profile ops]`.
  init(credentials: String, configuration: String) {
    read(configuration) { section in
      if section == "default" { return section }
      let words = section.split(maxSplits: 1, whereSeparator: \.isWhitespace)
      return words.count == 2 && words[0] == "profile" ? String(words[1].filter { $0 != "\"" }).trimmed : nil
    }
    read(credentials) { $0 }
  }

  subscript(name: String) -> [String: String]? { profiles[name] }

  /// - Parameter profile: returns the profile name of a section; nil for other sections.
  private mutating func read(_ text: String, _ profile: (String) -> String?) {
    var current: String?
    /// Whether indented lines belong to the previous setting: `s3 =`.
    var isNested = false
    for line in text.split(whereSeparator: \.isNewline) {
      let isIndented = line.first?.isWhitespace ?? false
      let content = Self.withoutComment(line)
      if content.isEmpty || isIndented && isNested { continue }
      isNested = false
      if content.hasPrefix("[") {
        current = profile(String(content.dropFirst().prefix { $0 != "]" }).trimmed)
        if let current, profiles[current] == nil { profiles[current] = [:] }
      } else if let current, let equals = content.firstIndex(of: "=") {
        let value = String(content[content.index(after: equals)...]).trimmed
        profiles[current]?[String(content[..<equals]).trimmed.lowercased()] = value
        isNested = value.isEmpty
      }
    }
  }

  /// A comment starts a line or follows a space, since `#` and `;` may be part of a value.
  private static func withoutComment(_ line: Substring) -> String {
    var previous: Character = " "
    let end = line.indices.first { index in
      defer { previous = line[index] }
      return previous.isWhitespace && (line[index] == "#" || line[index] == ";")
    }
    return String(line[..<(end ?? line.endIndex)]).trimmed
  }
}
