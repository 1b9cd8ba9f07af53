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
        Checks the agent and the servers of its datacenter for problems, and suggests a remedy for each. The checks
        cover the leader and quorum, agents that have failed or are cut off, releases, disks, clocks, certificates, file
        descriptors and load. The command also works without a leader.

        The exit code is 0 if there are no problems, and 2 if a finding is critical. It is 1 if there are warnings, or
        if the agent does not respond.
        """,
      clientFlags: ClientFlags.connection, flags: [ReportFormat.flag.any]
    ) { invocation in
      let diagnosis = try await show("/v1/operator/diagnose", invocation, text(of:), ifDenied: diagnosisWithoutToken)
      return Int32(Diagnosis.Status.allCases.firstIndex { $0.rawValue == diagnosis.status } ?? 1)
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

  /// An agent that is cut off cannot look up tokens, and denies them. The error of a request that needs no token still
  /// tells why.
  private static func diagnosisWithoutToken(_ client: ConsulClient) async -> Diagnosis? {
    do {
      _ = try await client.perform(APIRequest("GET", "/v1/status/leader"))
    } catch ClientError.unexpectedStatus(500, let body) {
      let cause = AgentProblem.Cause(failure: body)
      let (enrolled, other) = (cause.remedy(isEnrolled: true), cause.remedy(isEnrolled: false))
      let text = "\(cause.summary) this agent (\(body)). It cannot check your token, so nothing else was examined."
      let remedy = enrolled == other ? other : "With enrollment: \(enrolled) Without enrollment: \(other)"
      return Diagnosis([Diagnosis.Finding("agents", .critical, text, remedy: remedy)])
    } catch {}
    return nil
  }

  /// - Parameter ifDenied: returns a substitute for a report that the token is not allowed to read.
  @discardableResult
  private static func show<Report: Record>(
    _ path: String, _ invocation: Invocation, _ text: (Report) -> String,
    ifDenied: (ConsulClient) async -> Report? = { _ in nil }
  ) async throws -> Report {
    try invocation.requireArguments(atMost: 0)
    let isJSON = try ReportFormat.isJSON(invocation)
    let json = try await invocation.withClient("Error querying the agent") { client in
      do {
        return try await client.perform(APIRequest("GET", path)).json()
      } catch ClientError.unexpectedStatus(403, let body) {
        guard let report = await ifDenied(client) else { throw ClientError.unexpectedStatus(code: 403, body: body) }
        return try Dynamic(json: Array(report.json.utf8))
      }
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
