@testable import ProconsulCLI

/// The reference page of all commands, generated from the command tree, so that it matches the program.
struct CommandReference {
  let tree: CommandTree

  /// Flags besides `ClientFlags.connection` that many commands take, and that the page therefore describes only once.
  private static let common =
    [ClientFlags.datacenter.any, ClientFlags.stale.any, ReportFormat.flag.any, ACLFormat.meta.any] + ClientFlags.tenancy

  /// The page in Markdown.
  var markdown: String {
    var blocks = [
      "# Commands",
      "<!-- Generated from the command tables by `make docs`; manual changes are lost. -->",
      """
      `consul COMMAND -h` prints the same help. Flags come after the command and before its arguments, as `-name=value`,
      `-name value` or `--name=value`; a switch is turned off with `-name=false`. The exit code is 0 on success, 127 for an
      unknown command, and 1 for other failures unless the command says otherwise.
      """,
      overview,
      "## Connection flags",
      "Commands that use an agent's HTTP API take these flags.",
      Self.list(ClientFlags.connection),
      "## Common flags",
      "The section of each command lists which of these flags the command accepts.",
      Self.list(Self.common),
    ]
    for entry in tree.entries {
      blocks += Self.section(entry, parent: "consul", heading: "##")
    }
    return blocks.joined(separator: "\n\n") + "\n"
  }

  private var overview: String {
    let rows = tree.entries.map { "| [`\($0.name)`](#consul-\($0.name)) | \(Self.escaped($0.synopsis)) |" }
    return (["| command | purpose |", "| --- | --- |"] + rows).joined(separator: "\n")
  }

  private static func section(_ entry: CommandTree.Entry, parent: String, heading: String) -> [String] {
    let path = "\(parent) \(entry.name)"
    var blocks = ["\(heading) \(path)"]
    switch entry.node {
    case .group(let group):
      blocks += paragraphs(group.about)
      blocks += group.entries.flatMap { section($0, parent: path, heading: heading + "#") }
    case .command(let make):
      let command = make()
      blocks.append(code(command.usage.replacing("Usage: ", with: "")))
      blocks += paragraphs(command.about)
      blocks += flags(command.clientFlags + command.flags)
    }
    return blocks
  }

  /// A command's own flags in full, followed by references to the shared ones.
  private static func flags(_ flags: [AnyFlag]) -> [String] {
    var blocks: [String] = []
    let own = flags.filter { !$0.isAmong(ClientFlags.connection + common) }
    if !own.isEmpty { blocks.append(list(own)) }
    var shared = flags.filter { $0.isAmong(common) }.sortedByName.map { "[`-\($0.name)`](#common-flags)" }
    if flags.contains(where: { $0.isAmong(ClientFlags.connection) }) {
      shared.insert("[connection](#connection-flags)", at: 0)
    }
    if !shared.isEmpty { blocks.append("Shared flags: \(shared.joined(separator: ", ")).") }
    return blocks
  }

  private static func list(_ flags: [AnyFlag]) -> String {
    flags.sortedByName.map { flag in
      let value = flag.placeholder.map { "=<\($0)>" } ?? ""
      let shownDefault = flag.shownDefault.map { " (default `\($0)`)" } ?? ""
      return "- `-\(flag.name)\(value)`\(shownDefault): \(escaped(flag.help))"
    }.joined(separator: "\n")
  }

  /// The paragraphs of a help text. Indented ones are examples, and become code blocks.
  private static func paragraphs(_ text: String) -> [String] {
    text.split(separator: "\n\n").map { paragraph in
      let indentation = paragraph.prefix { $0 == " " }.count
      guard indentation > 0 else { return escaped(String(paragraph)) }
      return code(paragraph.split(separator: "\n").map { $0.dropFirst(indentation) }.joined(separator: "\n"))
    }
  }

  private static func code(_ text: String) -> String { "```\n\(text)\n```" }

  /// Help is plain text, in which Markdown would take `<name>` for a tag and a leading `- ` for a list item.
  private static func escaped(_ text: String) -> String {
    text.replacing("<", with: "\\<").replacing("\n- ", with: "\n\\- ")
  }
}

extension AnyFlag {
  /// Compares the help too, because commands give their own meaning to names such as `-datacenter` and `-meta`.
  fileprivate func isAmong(_ flags: [AnyFlag]) -> Bool {
    flags.contains { $0.name == name && $0.help == help }
  }
}
