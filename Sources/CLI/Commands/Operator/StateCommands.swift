import ConsulClient
import Model

import ProconsulComparison
import struct ProconsulComparison.StateComparison

/// `consul operator state …`: finds and repairs servers whose state differs from the majority.
enum StateCommands {
  private static let repairTimeout = Duration.seconds(600)

  static let group = CommandGroup(
    usage: "Usage: consul operator state <subcommand> [options]",
    about: """
      Compares the replicated state of the servers, and repairs servers whose state differs. The leader also runs the
      comparison automatically, once every state_comparison_interval.

      For the options of a subcommand, use -h.
      """,
    entries: [
      .command("compare", "Checks that all servers have the same state") { compare },
      .command("repair", "Replaces the state of servers that differ from the majority") { repair },
    ])

  private static var compare: Command {
    Command(
      usage: "Usage: consul operator state compare [options]",
      about: """
        Checks that all servers have the same replicated state. Each server hashes its tables at the same log index,
        and the hashes are compared. A server that differs from the majority stops answering queries from its own
        state.

        The exit code is 2 if the states differ.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      let (comparison, json) = try await request("compare", invocation.client())
      invocation.console.out(isJSON ? json : text(of: comparison))
      return comparison.servers(.differs).isEmpty && comparison.servers(.disputed).isEmpty ? 0 : 2
    }
  }

  private static var repair: Command {
    Command(
      usage: "Usage: consul operator state repair [options]",
      about: """
        Repairs the servers whose state differs from the majority. The command compares the states, has a snapshot sent
        to each server that differs, and waits until the states match.

        No server restarts, and the other servers do not change. A repaired server keeps its former state as
        raft/replaced-INDEX.snap in its data directory.

        The exit code is 2 if no majority of servers agrees, or if a server is not repaired within ten minutes.
        """,
      clientFlags: ClientFlags.connection, flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let client = try invocation.client()
      let deadline = ContinuousClock.now + repairTimeout
      var comparison = try await request("repair", client).comparison
      var differing = Set(comparison.servers(.differs).map(\.node))
      if !differing.isEmpty { invocation.console.out("Repairing \(differing.sorted().joined(separator: ", "))") }
      while !differing.isEmpty, ContinuousClock.now < deadline {
        try await Task.sleep(for: .seconds(1))
        // If the leader itself differs, it transfers leadership first, and a request can fail during the transfer.
        guard let next = try? await request("repair", client).comparison else { continue }
        comparison = next
        differing.subtract(comparison.servers(.equal).map(\.node))
      }
      invocation.console.out(text(of: comparison))
      return differing.isEmpty && comparison.servers(.disputed).isEmpty ? 0 : 2
    }
  }

  private static func request(_ action: String, _ client: ConsulClient) async throws -> (
    comparison: StateComparison, json: String
  ) {
    let json = try await explaining("Error comparing the servers") {
      try await client.perform(APIRequest("PUT", "/v1/operator/state/\(action)")).json()
    }
    return (try StateComparison(from: json, DecodingContext(.api)), json.prettyText)
  }

  static func text(of comparison: StateComparison) -> String {
    let rows = comparison.servers.map {
      [$0.node, $0.status, $0.tables.isEmpty ? $0.reason : $0.tables.joined(separator: ", ")]
    }
    let table = Columns.render([["Node", "Status", "Details"]] + rows)
    guard !comparison.servers(.disputed).isEmpty else { return table }
    return table + "\n\nNo majority agrees, so no server is suspended or repaired. See \"consul operator diagnose\"."
  }
}
