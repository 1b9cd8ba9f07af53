import Model
import ProconsulAgent
import ProconsulAgentConfiguration

/// `consul agent`: runs an agent until it is stopped.
enum AgentCommand {
  /// Collects the values of all flags.
  private static let collected = Flag(
    name: "agent", placeholder: nil, help: "", defaultValue: AgentFlags(), shownDefault: nil
  ) { (_, _: inout AgentFlags) throws(FlagValueError) in }

  static var command: Command {
    Command(
      usage: "Usage: consul agent [options]",
      about: """
        Runs a client agent, or a server if you pass -server. Options come from configuration files and from flags.
        Flags take precedence.

        Run an agent for development, without a cluster or data directory:

            $ consul agent -dev

        Start the first server of a secure datacenter, then join another machine to it with a token from
        `consul operator join-token create`:

            $ consul agent -server -init -data-dir=/opt/consul
            $ consul agent -join-token=TOKEN -data-dir=/opt/consul

        Run a server that is configured by the files in a directory:

            $ consul agent -config-dir=/etc/consul.d
        """,
      flags: AgentFlag.all.map(flag),
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    guard invocation.arguments.isEmpty else {
      // They may be the rest of a query for `-retry-join` that lacks its quotes.
      let shown = Redaction.hidden(inJoinAddress: invocation.arguments.joined(separator: " "))
      throw CommandFailure("==> Unexpected extra arguments: [\(shown)]")
    }
    do {
      return try await Agent.run(ConfigurationLoader(flags: invocation[collected]))
    } catch {
      throw CommandFailure("==> \(describe(error))")
    }
  }

  /// Converts a flag of the configuration to one of the command.
  private static func flag(_ flag: AgentFlag) -> AnyFlag {
    AnyFlag(name: flag.name, placeholder: flag.valueName, help: flag.meaning) { text, values throws(FlagValueError) in
      var flags = values[collected]
      do throws(AgentFlags.Failure) {
        try flags.set(flag, text)
      } catch {
        guard case .invalidValue(_, _, let reason) = error else { throw .message(error.description) }
        throw .message(reason)
      }
      values[collected] = flags
    }
  }
}
