import ConsulClient
import Model
import ProconsulOperator

/// `consul operator upgrade`
enum UpgradeCommands {
  static let group = CommandGroup(
    usage: "Usage: consul operator upgrade <subcommand> [options]",
    about: """
      Ends a rolling upgrade. To see where an upgrade stands, run "consul operator diagnose".
      """,
    entries: [.command("finish", "Raises the data format without waiting for a day") { finish }])

  private static var finish: Command {
    Command(
      usage: "Usage: consul operator upgrade finish [options]",
      about: """
        Raises the datacenter's data format now. Otherwise the leader does so a day after all servers run the new
        release. All servers have to be alive, and the agent that you ask has to run the new release, too.

        From then on, the previous release refuses the data, and going back means restoring the snapshot that the
        leader saves first.
        """,
      clientFlags: ClientFlags.connection + [ClientFlags.datacenter.any], flags: []
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let request = APIRequest("PUT", "/v1/operator/upgrade/finish")
      let done = try FinishedUpgrade(
        from: try await invocation.perform(request, "Error finishing the upgrade"), DecodingContext(.api))
      guard done.formerFormat != done.format else {
        invocation.console.out("The data format is \(done.format) already. Nothing was changed.")
        return 0
      }
      invocation.console.out("Raised the data format from \(done.formerFormat) to \(done.format).")
      if !done.snapshot.isEmpty {
        invocation.console.out("The earlier state is saved on \(done.server), in \(done.snapshot).")
      }
      return 0
    }
  }
}
