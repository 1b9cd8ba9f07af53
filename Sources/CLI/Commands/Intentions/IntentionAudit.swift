import Basics
import ConsulClient
import Model
import ProconsulMeshRules
import ProconsulSubjects

/// `consul intention audit`
enum IntentionAudit {
  private static let path = "/v1/connect/intentions/audit"
  private static let start = Flag.bool("start", "Put default deny into audit mode.")
  private static let stop = Flag.bool("stop", "Take default deny out of audit mode.")
  private static let write = Flag.bool(
    "write", "Write intentions that allow the listed calls. They never allow a call that is currently denied.")
  private static let since = Flag.age(
    "since", "Omit calls that have not been seen within this period, such as 1h or 7d.")

  static var command: Command {
    Command(
      usage: "Usage: consul intention audit [options]",
      about: """
        Shows which calls would be blocked if the denials that are in audit mode were enforced. In audit mode, proxies
        let these calls through and report them, so you can test a denial before you enforce it.

            $ consul intention audit -start
            $ consul intention create -deny -audit web db
            $ consul intention audit
            $ consul intention audit -write

        The list covers all namespaces and partitions that the token can see, unless you name one. If the list might be
        incomplete, a warning explains why, and the exit code is 2.
        """,
      clientFlags: ClientFlags.query,
      flags: ClientFlags.tenancy + [start.any, stop.any, write.any, since.any, ReportFormat.flag.any]
    ) { invocation in
      try invocation.requireArguments(atMost: 0)
      let isJSON = try ReportFormat.isJSON(invocation)
      guard [start, stop, write].count(where: { invocation[$0] }) < 2 else {
        throw CommandFailure("-start, -stop and -write conflict: pass only one")
      }
      if invocation[start] || invocation[stop] {
        try await explaining("Error changing the mesh entry") {
          try await auditDefaultDeny(invocation[start], invocation.client())
        }
        let place =
          (try? await invocation.resolvedScope()).map { " in partition \($0.partition.goQuoted)" } ?? ""
        invocation.console.out("Default deny is \(invocation[start] ? "in" : "not in") audit mode\(place).")
        return 0
      }
      var report = try await Self.report(invocation)
      var isComplete = report.gaps.isEmptyValue
      report.gaps.warn(on: invocation.console)
      if invocation[write] {
        guard try await allow(report.calls, invocation) else { return 1 }
        if report.calls.isEmpty {
          invocation.console.out("No intention is needed\(isComplete ? "" : " for the calls that were reported").")
        }
        if report.calls.contains(where: \.hasUnnamedRequests) { report = try await Self.report(invocation) }
      } else {
        invocation.console.out(isJSON ? ACLFormat.json(report).prettyText : text(of: report))
      }
      for call in report.calls where call.hasUnnamedRequests {
        isComplete = false
        invocation.console.warn(
          "\(call.shownSource) => \(call.destination.label) has requests whose path or method is not listed, "
            + "and enforcing the denial may block them. Allow them with a path prefix, or wait for more reports. "
            + "To hide a pair of services that is no longer reported, pass -since"
        )
      }
      return isComplete ? 0 : 2
    }
  }

  private static func report(_ invocation: Invocation) async throws -> AuditReport {
    let failure = "Error listing the audited calls"
    var parts: [AuditReport] = []
    var unaudited: [String] = []
    for part in try await explaining(failure, { try await invocation.acrossPartitions() }) {
      parts.append(
        try await part.record(AuditReport.self, APIRequest("GET", path, invocation.queryOptions), orFail: failure))
      if parts.last?.auditsDefaultDeny == false { unaudited.append(part.namedScope.partition ?? "") }
    }
    var report = parts.count == 1 ? parts[0] : AuditReport(joining: parts)
    if !unaudited.isEmpty, unaudited.count < parts.count {
      report.auditsDefaultDeny = true
      report.gaps.caveats.append(
        "Default deny is not in audit mode in these partitions: \(unaudited.joined(separator: ", "))")
    }
    if let age = invocation[since] { report.calls.removeAll { WallClock.now().since($0.last) > age } }
    return report
  }

  private static func auditDefaultDeny(_ isOn: Bool, _ client: ConsulClient) async throws {
    let response = try await client.perform(APIRequest("GET", "/v1/config/mesh/mesh"), orStatus: 404)
    var entry =
      response.status == 404 ? DynamicObject([("Kind", "mesh")]) : try response.json().object ?? DynamicObject()
    guard (entry["AuditDefaultDeny"]?.bool ?? false) != isOn else { return }
    entry["AuditDefaultDeny"] = isOn ? true : nil
    var request = APIRequest("PUT", "/v1/config", body: Array(Dynamic.object(entry).json.utf8))
    request.add("cas", String(entry["ModifyIndex"]?.int ?? 0))
    guard try await client.perform(request).json().bool == true else {
      throw CommandFailure("someone else changed the entry at the same time, or this is not the primary datacenter")
    }
  }

  /// Writes an intention for each call. If one write fails, the remaining calls are still processed.
  ///
  /// - Returns: false if a write failed. Failures for calls that no permission can express do not count.
  private static func allow(_ calls: [AuditedCall], _ invocation: Invocation) async throws -> Bool {
    let client = try invocation.client()
    var hasFailed = false
    for call in calls {
      do {
        let answer = try await client.perform(APIRequest("PUT", path, body: Array(call.json.utf8))).json()
        if answer["Written"]?.bool == true {
          invocation.console.out("Allowed: \(call.shownSource) => \(call.destination.label)")
        }
      } catch let error as ClientError {
        invocation.console.err("Error allowing \(call.shownSource) => \(call.destination.label): \(describe(error))")
        if call.requests.isEmpty || call.requests.contains(where: \.canBeNamed) { hasFailed = true }
      }
    }
    return !hasFailed
  }

  private static func text(of report: AuditReport) -> String {
    if report.calls.isEmpty {
      let verdict =
        report.gaps.isEmptyValue ? "No reported call would be cut." : "The list is empty, but may be incomplete."
      return verdict + (report.auditsDefaultDeny ? "" : " Default deny is not in audit mode.")
    }
    let rows = report.calls.flatMap { call in
      let requests = call.requests.map {
        $0.path.isEmpty ? "(further paths)" : "\($0.method.isEmpty ? "(other method)" : $0.method) \($0.path)"
      }
      let last = Timestamp(seconds: call.last.seconds).description
      return [[call.shownSource, call.destination.label, String(max(call.count, 1)), last, requests.first ?? "all"]]
        + requests.dropFirst().map { ["", "", "", "", $0] }
    }
    return Columns.render([["Source", "Destination", "Calls", "Last seen", "Would be cut"]] + rows)
  }
}

extension AuditedCall {
  fileprivate var hasUnnamedRequests: Bool { !requests.allSatisfy(\.canBeNamed) }

  fileprivate var shownSource: String { sourcePeer.isEmpty ? source.label : "peer:\(sourcePeer)/\(source.label)" }
}
