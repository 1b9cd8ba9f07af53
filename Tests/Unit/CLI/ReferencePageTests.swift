import Foundation
import ProconsulTestSupport
import Testing

@testable import ProconsulCLI

@Suite struct CommandReferencePageTests {
  private let markdown = CommandReference(tree: .root).markdown

  @Test func pageMatchesTheCommandTables() throws {
    let isCurrent = try Repository.isCurrent("docs/reference/commands.md", markdown)
    #expect(isCurrent, "docs/reference/commands.md is out of date: run `make docs`")
  }

  @Test func everyFlagIsInTheSectionOfItsCommand() throws {
    let sections = markdown.components(separatedBy: "\n#").map { $0.drop { $0 == "#" } }
    let connection = Set(ClientFlags.connection.map(\.name))
    for (path, command) in commands(CommandTree.root.entries, below: "consul") {
      let section = try #require(sections.first { $0.hasPrefix(" \(path)\n") }, "\(path) is missing")
      for flag in command.clientFlags + command.flags {
        let mentions = connection.contains(flag.name) ? ["#connection-flags"] : ["`-\(flag.name)`", "`-\(flag.name)="]
        #expect(mentions.contains { section.contains($0) }, "\(path) lacks -\(flag.name)")
      }
    }
  }

  @Test func sharedFlagsAreDescribedOnce() {
    for flag in ClientFlags.query + ClientFlags.tenancy {
      #expect(markdown.components(separatedBy: flag.help).count == 2, "-\(flag.name)")
    }
  }

  private func commands(_ entries: [CommandTree.Entry], below parent: String) -> [(String, Command)] {
    entries.flatMap { entry -> [(String, Command)] in
      switch entry.node {
      case .command(let make): [("\(parent) \(entry.name)", make())]
      case .group(let group): commands(group.entries, below: "\(parent) \(entry.name)")
      }
    }
  }
}
