import Model

/// The tree of all commands. Only the selected command is created.
struct CommandTree: Sendable {
  enum Node: Sendable {
    case command(@Sendable () -> Command)
    case group(CommandGroup)
  }

  struct Entry: Sendable {
    let name: String
    let synopsis: String
    let node: Node
  }

  /// The result of resolving the arguments.
  enum Resolution: Sendable {
    case command(Command, words: [String])
    case help(String, code: Int32)
    case version
  }

  let entries: [Entry]

  /// Exit code for unknown commands, as in a shell.
  private static let unknownCommand: Int32 = 127

  func resolve(_ words: [String]) -> Resolution {
    var entries = entries
    var group: CommandGroup?
    var rest = words[...]
    while true {
      let leading = rest.prefix { $0.hasPrefix("-") && $0 != "-" && $0 != "--" }
      let help = group.map { $0.help } ?? overview
      if leading.contains(where: { $0 == "-h" || $0 == "-help" || $0 == "--help" }) {
        return .help(help, code: 0)
      }
      if group == nil && leading.contains(where: { $0 == "-v" || $0 == "-version" || $0 == "--version" }) {
        return .version
      }
      guard leading.isEmpty else {
        return .help("Flags must follow the command.\n\n" + help, code: 1)
      }
      if let reason = rest.first.flatMap({ group?.unsupported[$0] }) { return .help(reason, code: 1) }
      let failure = group == nil ? Self.unknownCommand : 1
      let path = ["consul"] + words[..<rest.startIndex]
      guard let name = rest.popFirst() else { return .help(help, code: failure) }
      guard let entry = entries.first(where: { $0.name == name }) else {
        return .help(Self.advice(forUnknown: name, below: path, among: entries, help: help), code: failure)
      }
      switch entry.node {
      case .command(let make): return .command(make(), words: Array(rest))
      case .group(let found):
        group = found
        entries = found.entries
      }
    }
  }

  /// The usage line stays first, as in Consul.
  private static func advice(forUnknown name: String, below path: [String], among entries: [Entry], help: String)
    -> String
  {
    let parent = path.joined(separator: " ")
    let nearest = name.nearest(among: entries.map(\.name)).map { " Did you mean \"\(parent) \($0)\"?" } ?? ""
    return """
      \(help.prefix { $0 != "\n" })
      Unknown command \(name.goQuoted).\(nearest)
      Run "\(parent) -help" to see all commands.
      """
  }

  private var overview: String {
    Help.overview(entries: entries.map { ($0.name, $0.synopsis) })
  }
}

/// A command that only has subcommands.
struct CommandGroup: Sendable {
  let usage: String
  let about: String
  let entries: [CommandTree.Entry]
  /// Subcommands of Consul that do not exist here, each with the reason.
  var unsupported: [String: String] = [:]

  var help: String {
    Help.page(usage: usage, about: about, entries: entries.map { ($0.name, $0.synopsis) })
  }
}

extension CommandTree.Entry {
  static func command(
    _ name: String, _ synopsis: String, _ make: @escaping @Sendable () -> Command
  ) -> CommandTree.Entry {
    CommandTree.Entry(name: name, synopsis: synopsis, node: .command(make))
  }

  static func group(_ name: String, _ synopsis: String, _ group: CommandGroup) -> CommandTree.Entry {
    CommandTree.Entry(name: name, synopsis: synopsis, node: .group(group))
  }
}
