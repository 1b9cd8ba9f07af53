import ConsulClient
import Model

import ProconsulOperator
import struct ProconsulOperator.Diagnosis
import struct ProconsulKernel.RequestReport

/// `consul operator diagnose` and `consul operator requests`: the first two commands of an incident.
enum DiagnosisCommands {
  static var diagnose: Command {
    Command(
      usage: "Usage: consul operator diagnose [options]",
      about: """
        Examines the agent and the servers of its datacenter: leader and quorum, failed members, releases, disks, clocks,
        certificates, file descriptors and load. Each problem comes with a remedy. Works without a leader.

        Exits with 0 if all is well, 2 if a finding is critical, and 1 for warnings or if the agent does not answer.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      let diagnosis = try await show("/v1/operator/diagnose", invocation) { text(of: $0 as Diagnosis) }
      return Int32(Diagnosis.Status.allCases.firstIndex { $0.rawValue == diagnosis.status } ?? 1)
    }
  }

  static var requests: Command {
    Command(
      usage: "Usage: consul operator requests [options]",
      about: """
        Lists the busiest clients of the agent's HTTP API in the last five to ten minutes, those with slow or refused requests
        first, and the latest slow requests.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      try await show("/v1/agent/requests", invocation) { text(of: $0 as RequestReport) }
      return 0
    }
  }

  @discardableResult
  private static func show<Report: Record>(_ path: String, _ invocation: Invocation, _ text: (Report) -> String)
    async throws -> Report
  {
    try invocation.requireArguments(atMost: 0)
    let isJSON = try ReportFormat.isJSON(invocation)
    let client = try invocation.client()
    let json = try await explaining("Error querying the agent") {
      try await client.perform(APIRequest("GET", path)).json()
    }
    let report = try Report(from: json, DecodingContext(.api))
    invocation.console.out(isJSON ? json.prettyText : text(report))
    return report
  }

  static func text(of diagnosis: Diagnosis) -> String {
    Columns.render(
      diagnosis.findings.flatMap { finding in
        [[finding.status, finding.check, finding.text]]
          + (finding.remedy.isEmpty ? [] : [["", "", "-> " + finding.remedy]])
      })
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
