import ProconsulCodec

/// The profiles in the shared files of the AWS tools: `~/.aws/credentials` and `~/.aws/config`.
struct AWSProfiles: Sendable {
  private typealias Sections = [String: [String: String]]

  private var profiles = Sections()
  private var services = Sections()

  /// - Parameters:
  ///   - credentials: the credentials file, with sections like `[ops]`. It takes precedence.
  ///   - configuration: the configuration file, with sections like `[profile ops]`.
  init(credentials: String, configuration: String) {
    Self.read(configuration, into: &profiles) { $0 == "default" ? $0 : Self.name(of: $0, kind: "profile") }
    Self.read(credentials, into: &profiles) { $0 }
    Self.read(configuration, into: &services) { Self.name(of: $0, kind: "services") }
  }

  /// Settings by lower-case name.
  subscript(name: String) -> [String: String]? { profiles[name] }

  /// The section `[services …]` that a profile names.
  func services(of name: String) -> [String: String] { profiles[name]?["services"].flatMap { services[$0] } ?? [:] }

  private static func name(of section: String, kind: String) -> String? {
    let words = section.split(maxSplits: 1, whereSeparator: \.isWhitespace)
    return words.count == 2 && words[0] == kind ? String(words[1].filter { $0 != "\"" }).trimmed : nil
  }

  /// Parses the sections of a file. Indented lines below `s3 =` become settings such as `s3.endpoint_url`.
  ///
  /// - Parameter name: returns the name to store a section under, or nil to skip the section.
  private static func read(_ text: String, into sections: inout Sections, _ name: (String) -> String?) {
    var current: String?
    var parent: String?
    for line in text.split(whereSeparator: \.isNewline) {
      let content = withoutComment(line)
      if content.isEmpty { continue }
      if line.first?.isWhitespace != true { parent = nil }
      if content.hasPrefix("["), parent == nil {
        current = name(String(content.dropFirst().prefix { $0 != "]" }).trimmed)
        if let current, sections[current] == nil { sections[current] = [:] }
      } else if let current, let equals = content.firstIndex(of: "=") {
        let key = String(content[..<equals]).trimmed.lowercased()
        let value = String(content[content.index(after: equals)...]).trimmed
        sections[current]?[parent.map { "\($0).\(key)" } ?? key] = value
        if parent == nil, value.isEmpty { parent = key }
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
