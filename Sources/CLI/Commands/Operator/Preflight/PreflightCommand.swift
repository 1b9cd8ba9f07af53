import ConsulClient
import Model
import Synchronization

/// `consul operator preflight`: what would not work after a migration from Consul.
enum PreflightCommand {
  private static let rate = Flag.int("rate", default: 50, "Maximum number of requests per second.")
  private static let rehearse = Flag.bool(
    "rehearse", "Also load a snapshot into memory, and compare Proconsul's answers with Consul's.")
  private static let serve = Flag.bool(
    "serve", "With -rehearse, keep the copy serving HTTP and DNS on loopback until the command is interrupted.")
  private static let snapshot = Flag.string(
    "snapshot", placeholder: "path", "With -rehearse, load this snapshot of the datacenter instead of fetching one.")
  private static let dnsAddress = Flag.string(
    "dns-addr", placeholder: "host:port",
    "With -rehearse, where the agent answers DNS queries over TCP. The default is its DNS port on the host of -http-addr."
  )

  static var command: Command {
    Command(
      usage: "Usage: consul operator preflight [options]",
      about: """
        Examines a running Consul datacenter, and those that are federated with it, through one of its agents. Lists what
        would not work after a migration to Proconsul, with a remedy for each finding. The command changes nothing, and
        sends one request at a time.

            $ proconsul operator preflight -http-addr=https://consul-1:8501 -token-file=management.token

        The token should be able to read everything. Whatever it cannot read is reported as unchecked.

        With -rehearse, the command also loads a snapshot into a read-only server in memory, and asks that copy and
        Consul the same questions. Each difference is a blocker. The report contains no secret and no value of a key.

            $ proconsul operator preflight -rehearse -token-file=management.token

        The exit code is 0 if there is no blocker, 2 if there is one, 3 if no blocker was found but some parts are
        unchecked, and 1 if the agent does not respond.
        """,
      clientFlags: ClientFlags.connection,
      flags: [
        rate.any, rehearse.any, serve.any, snapshot.any, AgeFlags.identityFile.any, dnsAddress.any,
        ReportFormat.flag.any,
      ]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      guard invocation[rate] > 0 else { throw CommandFailure("-rate is too low: choose 1 or more") }
      if !invocation[rehearse], invocation[serve] || !invocation[snapshot].isEmpty || !invocation[dnsAddress].isEmpty {
        throw CommandFailure("-serve, -snapshot and -dns-addr have no effect without -rehearse")
      }
      let client = try invocation.quietClient()
      func show(_ report: PreflightReport) -> Int32 {
        invocation.console.out(isJSON ? report.document.prettyText : report.text)
        return report.verdict.exitCode
      }
      if invocation[rehearse] { return try await rehearse(invocation, client, show: show) }
      return show(try await survey(client, PacedReader(rate: invocation[rate]) { try await client.send($0) }))
    }
  }

  private static func survey(_ client: ConsulClient, _ reader: PacedReader) async throws -> PreflightReport {
    var survey = PreflightSurvey(reader, hasToken: client.hasToken)
    return try await survey.run()
  }

  /// - Parameter show: prints the report, and returns its exit code.
  private static func rehearse(
    _ invocation: Invocation, _ client: ConsulClient, show: (PreflightReport) -> Int32
  ) async throws -> Int32 {
    let progress = RehearsalProgress(invocation.console)
    let path = invocation[snapshot]
    let file = path.isEmpty ? nil : SnapshotFile(path, try AgeFlags.keys(invocation).decryptor())
    let requests = Atomic(0)
    progress.begin("Examining the datacenter")
    let counting = PacedReader(rate: invocation[rate]) { request in
      progress.note("\(requests.add(1, ordering: .relaxed).newValue) requests")
      return try await client.send(request)
    }
    var report = try await survey(client, counting)
    var rehearsal: Rehearsal?
    do {
      let reader = PacedReader(rate: invocation[rate]) { try await client.send($0) }
      rehearsal = try await Rehearsal(client, reader, file: file, progress)
      try await rehearsal?.compare(dnsAddress: invocation[dnsAddress], into: &report)
    } catch let error as Rehearsal.SetupError {
      report.add([error.finding])
    }
    let exitCode = show(report)
    if invocation[serve] { try await rehearsal?.serve(invocation.console) }
    return exitCode
  }
}
