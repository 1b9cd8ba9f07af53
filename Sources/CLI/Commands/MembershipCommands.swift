import ConsulClient

/// `consul join`, `leave`, `force-leave` and `reload`: membership and reload of an agent.
enum MembershipCommands {
  private static let joinWAN = Flag.bool("wan", "Join a server to the WAN pool.")
  private static let leaveWAN = Flag.bool("wan", "Only remove the member from the WAN pool.")
  private static let prune = Flag.bool("prune", "Remove the member completely.")

  static var join: Command {
    Command(
      usage: "Usage: consul join [options] address ...",
      about: "Makes a running agent join a cluster by contacting at least one of the addresses.",
      clientFlags: ClientFlags.connection,
      flags: [ClientFlags.partition.any, joinWAN.any]
    ) { invocation in
      guard !invocation.arguments.isEmpty else {
        throw CommandFailure("Missing address: pass the address of any member of the cluster", showsHelp: true)
      }
      let agent = try invocation.client().agent
      var joined = 0
      for address in invocation.arguments {
        do {
          try await agent.join(address, wan: invocation[joinWAN])
          joined += 1
        } catch {
          invocation.console.err("Error joining address '\(address)': \(describe(error))")
        }
      }
      guard joined > 0 else { throw CommandFailure("Failed to join any nodes.") }
      invocation.console.out("Successfully joined cluster by contacting \(joined) nodes.")
      return 0
    }
  }

  static var leave: Command {
    Command(
      usage: "Usage: consul leave [options]",
      about: "Makes the agent leave the cluster gracefully and exit, so that it is not treated as failed.",
      clientFlags: ClientFlags.connection
    ) { invocation in
      guard invocation.arguments.isEmpty else {
        throw CommandFailure(
          "Error found unexpected args: [\(invocation.arguments.joined(separator: " "))]", helpOnOutput: true)
      }
      try await invocation.withClient("Error leaving") { try await $0.agent.leave() }
      invocation.console.out("Graceful leave complete")
      return 0
    }
  }

  static var forceLeave: Command {
    Command(
      usage: "Usage: consul force-leave [options] name",
      about: """
        Marks a failed member as left, so that the cluster stops trying to reach it. A member that is still alive
        rejoins by itself. With -prune it is also removed from the list of members.
        """,
      clientFlags: ClientFlags.connection,
      flags: [ClientFlags.partition.any, prune.any, leaveWAN.any]
    ) { invocation in
      guard invocation.arguments.count == 1 else {
        throw CommandFailure("Expected one argument: the name of the failed node", showsHelp: true)
      }
      try await invocation.withClient("Error force leaving") {
        try await $0.agent.forceLeave(invocation.arguments[0], prune: invocation[prune], wan: invocation[leaveWAN])
      }
      return 0
    }
  }

  static var reload: Command {
    Command(
      usage: "Usage: consul reload [options]",
      about: """
        Makes the agent reload its configuration files. Some options require a restart. An invalid configuration is
        reported and changes nothing.
        """,
      clientFlags: ClientFlags.connection
    ) { invocation in
      try await invocation.withClient("Error reloading") { try await $0.agent.reload() }
      invocation.console.out("Configuration reload triggered")
      return 0
    }
  }
}
