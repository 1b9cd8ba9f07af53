import ConsulClient
import Model

/// `consul info`: the statistics of an agent.
enum InfoCommand {
  static var command: Command {
    Command(
      usage: "Usage: consul info [options]",
      about: """
        Prints statistics of the agent for debugging: its checks and services, Raft on servers, the gossip pools and the
        process.
        """,
      clientFlags: ClientFlags.connection
    ) { invocation in
      let description = try await invocation.withClient("Error querying agent") { try await $0.agent.describe() }
      invocation.console.out(report(description["Stats"] ?? .null))
      return 0
    }
  }

  /// Sections and their entries, both sorted.
  static func report(_ statistics: Dynamic) -> String {
    let sections = (statistics.object ?? DynamicObject()).sorted { $0.key < $1.key }
    return sections.map { name, entries in
      let lines = (entries.object ?? DynamicObject()).sorted { $0.key < $1.key }
        .map { "\t\($0.key) = \($0.value.string ?? $0.value.json)" }
      return Lines.join(["\(name):"] + lines)
    }.joined(separator: "\n")
  }
}
