import ConsulClient
import Model

/// `consul operator preflight`: what would not work after a migration from Consul, or after a downgrade.
enum PreflightCommand {
  private static let rate = Flag.int("rate", default: 50, "Maximum number of requests per second.")
  private static let downgrade = Flag.bool(
    "downgrade", "Check a Proconsul datacenter for what prevents going back to an earlier release.")
  private static let release = Flag.string(
    "to", "With -downgrade, the release to go back to, such as 0.3.0. The default is the previous minor release.")

  static var command: Command {
    Command(
      usage: "Usage: consul operator preflight [options]",
      about: """
        Examines a running Consul datacenter through one of its agents, and lists what would not work after a migration
        to Proconsul, with a remedy for each finding. The command changes nothing, and sends one request at a time.

            $ proconsul operator preflight -http-addr=https://consul-1:8501 -token-file=management.token

        The token should be able to read everything. Whatever it cannot read is reported as unchecked.

        With -downgrade, the command examines a Proconsul datacenter instead. It lists the features in the stored
        records and the Raft log that an earlier release does not support, and needs operator:write.

            $ proconsul operator preflight -downgrade -to=0.3.0

        The exit code is 0 if there is no blocker, 2 if there is one, 3 if no blocker was found but some parts are
        unchecked, and 1 if the agent does not respond.
        """,
      clientFlags: ClientFlags.connection, flags: [rate.any, downgrade.any, release.any, ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      guard invocation[rate] > 0 else { throw CommandFailure("-rate is too low: choose 1 or more") }
      let client = try invocation.quietClient()
      let report: PreflightReport
      if invocation[downgrade] {
        report = try await .ofDowngrade(to: invocation[release], client)
      } else {
        guard invocation[release].isEmpty else { throw CommandFailure("-to has no effect without -downgrade") }
        let hasToken = try client.configuration.resolvedToken()?.isEmpty == false
        var survey = PreflightSurvey(
          PacedReader(rate: invocation[rate]) { try await client.send($0) }, hasToken: hasToken)
        report = try await survey.run()
      }
      invocation.console.out(isJSON ? report.document.prettyText : report.text)
      return report.verdict.exitCode
    }
  }
}
