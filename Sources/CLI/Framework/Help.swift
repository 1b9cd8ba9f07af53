import Model

/// Formats the help of commands and flags.
enum Help {
  /// The line width of flag descriptions, without indentation.
  private static let descriptionWidth = 67

  /// The full help of a command: `-h`.
  static func page(of command: Command) -> String {
    var sections = [command.usage + "\n\n" + indented(command.about)]
    if !command.clientFlags.isEmpty {
      sections.append("HTTP API Options\n\n" + command.clientFlags.sortedByName.map(entry).joined(separator: "\n\n"))
    }
    if !command.flags.isEmpty {
      sections.append("Command Options\n\n" + command.flags.sortedByName.map(entry).joined(separator: "\n\n"))
    }
    return sections.joined(separator: "\n\n")
  }

  /// The help of a group with its subcommands.
  static func page(usage: String, about: String, entries: [(name: String, synopsis: String)]) -> String {
    usage + "\n\n" + indented(about) + "\n\nSubcommands:\n" + table(of: entries)
  }

  /// The list of all top-level commands.
  static func overview(entries: [(name: String, synopsis: String)]) -> String {
    "Usage: consul [--version] [--help] <command> [<args>]\n\nAvailable commands are:\n" + table(of: entries) + "\n"
  }

  /// What follows a flag error: the usage line, and what was probably meant.
  static func advice(after error: FlagError, in command: Command) -> String {
    let flags = command.clientFlags + command.flags
    var lines = [String(command.usage.prefix { $0 != "\n" })]
    switch error {
    case .unknown(let name):
      if let nearest = name.nearest(among: flags.map(\.name)) { lines.append("Did you mean -\(nearest)?") }
    case .missingValue(let name): lines += flags.filter { $0.name == name }.map(entry)
    case .badValue(let flag, _, _): lines += flags.filter { $0.name == flag.name }.map(entry)
    case .helpRequested, .malformed: break
    }
    return (lines + ["Run it with -help to see all flags."]).joined(separator: "\n")
  }

  /// `  -name=<value>` and its description, wrapped and indented.
  private static func entry(_ flag: AnyFlag) -> String {
    let head = "  -\(flag.name)" + (flag.placeholder.map { "=<\($0)>" } ?? "")
    return ([head] + wrapped(flag.help, width: descriptionWidth).map { "     " + $0 }).joined(separator: "\n")
  }

  private static func table(of entries: [(name: String, synopsis: String)]) -> String {
    let width = entries.map(\.name.count).max() ?? 0
    return entries.map { name, synopsis in
      "    \(name)\(String(repeating: " ", count: width - name.count))    \(synopsis)"
    }.joined(separator: "\n")
  }

  private static func indented(_ text: String) -> String {
    text.split(separator: "\n", omittingEmptySubsequences: false)
      .map { $0.isEmpty ? "" : "  " + $0 }.joined(separator: "\n")
  }

  /// Wraps a paragraph at spaces to lines of at most `width` characters; longer words get their own line.
  static func wrapped(_ text: String, width: Int) -> [String] {
    var lines: [String] = []
    var line = ""
    for word in text.split(separator: " ") {
      if !line.isEmpty && line.count + 1 + word.count > width {
        lines.append(line)
        line = ""
      }
      line += (line.isEmpty ? "" : " ") + word
    }
    if !line.isEmpty { lines.append(line) }
    return lines
  }
}

extension [AnyFlag] {
  var sortedByName: [AnyFlag] {
    sorted { $0.name < $1.name }
  }
}
