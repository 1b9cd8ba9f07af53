import ConsulClient
import Model

/// `consul operator preflight`: what would not work after a migration from Consul.
enum PreflightCommand {
  private static let rate = Flag.int("rate", default: 50, "Maximum number of requests per second.")

  static var command: Command {
    Command(
      usage: "Usage: consul operator preflight [options]",
      about: """
        Examines a running Consul datacenter through one of its agents, and lists what would not work after a migration
        to Proconsul, each with a remedy. Changes nothing, and sends one request at a time.

            $ proconsul operator preflight -http-addr=https://consul-1:8501 -token-file=management.token

        The token should be able to read everything; what it cannot read is reported as unchecked.

        Exits with 0 if nothing blocks the migration, 2 if something does, 3 if no blocker was found but parts are
        unchecked, and 1 if the agent does not answer.
        """,
      clientFlags: ClientFlags.connection, flags: [rate.any, ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      guard invocation[rate] > 0 else { throw CommandFailure("-rate is too low: choose 1 or more") }
      let client = try invocation.quietClient()
      let hasToken = try client.configuration.resolvedToken()?.isEmpty == false
      var survey = PreflightSurvey(
        PacedReader(rate: invocation[rate]) { try await client.send($0) }, hasToken: hasToken)
      let report = try await survey.run()
      invocation.console.out(isJSON ? report.document.prettyText : report.text)
      return report.verdict.exitCode
    }
  }
}
