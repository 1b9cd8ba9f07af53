import ConsulClient
import Model

import ProconsulOperator
import struct ProconsulKernel.RequestReport

/// `consul operator diagnose` and `consul operator requests`: the first two commands of an incident.
enum DiagnosisCommands {
  static var diagnose: Command {
    Command(
      usage: "Usage: consul operator diagnose [options]",
      about: """
        Checks the agent and the servers of its datacenter for problems, and suggests a remedy for each. The checks
        cover the leader and quorum, agents that have failed or are cut off, releases, disks, clocks, certificates, file
        descriptors, load, and all that "consul catalog doctor" finds. The command also works without a leader.

        The exit code is 0 if there are no problems, and 2 if a finding is critical. It is 1 if there are warnings, if
        the catalog could not be examined, or if the agent does not respond.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      let diagnosis: Diagnosis = try await show("/v1/operator/diagnose", invocation, text(of:))
      return [.passing: 0, .critical: 2][diagnosis.status] ?? 1
    }
  }

  static var requests: Command {
    Command(
      usage: "Usage: consul operator requests [options]",
      about: """
        Shows who is putting load on the agent's HTTP API. The first table lists the busiest clients of the last five
        to ten minutes, starting with clients that had slow or rejected requests. The second table lists the most
        recent slow requests.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      try await show("/v1/agent/requests", invocation) { text(of: $0 as RequestReport) }
      return 0
    }
  }

  @discardableResult
  private static func show<Report: Record>(
    _ path: String, _ invocation: Invocation, _ text: (Report) -> String
  ) async throws -> Report {
    try invocation.requireArguments(atMost: 0)
    let isJSON = try ReportFormat.isJSON(invocation)
    let json = try await invocation.withClient("Error querying the agent") { client in
      try await client.perform(APIRequest("GET", path)).json()
    }
    let report = try Report(from: json, DecodingContext(.api))
    invocation.console.out(isJSON ? json.prettyText : text(report))
    return report
  }

  static func text(of diagnosis: Diagnosis) -> String {
    Columns.render(diagnosis.findings.flatMap { $0.rows(as: $0.status.rawValue) })
  }

  static func text(of report: RequestReport) -> String {
    func who(_ address: String, _ accessor: String) -> [String] {
      [address.isEmpty ? "socket" : address, accessor.isEmpty ? "-" : accessor]
    }
    let clients = report.clients.map {
      [$0.requests, $0.slow, $0.refused].map(String.init) + who($0.address, $0.accessorID) + [
        "\($0.method) \($0.route)"
      ]
    }
    let slow = report.slow.prefix(20).map {
      ["\(Timestamp(seconds: $0.time.seconds))", "\($0.duration)"] + who($0.client, $0.accessorID) + [
        "\($0.method) \($0.path)"
      ]
    }
    return Columns.render([["Requests", "Slow", "Refused", "Client", "Accessor", "Route"]] + clients) + "\n\n"
      + (slow.isEmpty
        ? "No slow requests." : Columns.render([["Ended", "Took", "Client", "Accessor", "Request"]] + slow))
  }
}

extension Finding {
  /// Its lines in a table of status, check and text.
  func rows(as status: String) -> [[String]] {
    [[status, check, text]] + (items.isEmpty ? [] : [["", "", "Affects " + Self.list(items)]])
      + (remedy.isEmpty ? [] : [["", "", "-> " + remedy]])
  }
}
