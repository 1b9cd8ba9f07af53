import ConsulClient
import Model

/// `consul event`: fires a user event.
enum EventCommand {
  private static let name = Flag.string("name", "Name of the event.")

  static var command: Command {
    Command(
      usage: "Usage: consul event [options] [payload]",
      about: """
        Fires a user event in the datacenter. An event has a name and an optional short payload. You can limit it to
        some agents with -node, -service and -tag.

            $ consul event -name=deploy -service=web 1609030

        Events spread by gossip, which is fast but does not guarantee delivery.
        """,
      clientFlags: ClientFlags.connection,
      flags: [name.any] + EventTarget.flags,
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    guard invocation.arguments.count <= 1 else {
      throw CommandFailure("Too many command line arguments.", showsHelp: true)
    }
    guard !invocation[name].isEmpty else { throw CommandFailure("Event name must be specified", showsHelp: true) }
    let target = try await EventTarget.target(invocation)
    let client = try invocation.client()
    // Check that the agent is reachable first.
    _ = try await explaining("Error querying Consul agent") { try await client.agent.describe() }
    let id = try await explaining("Error firing event") {
      try await client.events.fire(
        invocation[name], payload: (invocation.arguments.first ?? "").wireBytes,
        target: target)
    }
    invocation.console.out("Event ID: \(id)")
    return 0
  }
}
