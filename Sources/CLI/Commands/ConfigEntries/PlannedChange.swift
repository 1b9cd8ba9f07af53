import ConsulClient
import Model
import ProconsulKernel
import ProconsulMeshRules
import ProconsulSubjects

/// An apply or a rollback. The command first requests a preview from the servers, and then the change itself.
struct PlannedChange {
  static let dryRun = Flag.bool("dry-run", "Show what would change, but write nothing.")
  static let unchangedSince = Flag<UInt64?>.optionalUInt(
    "unchanged-since", "Write nothing if an entry or policy that the change depends on has changed after this index.")
  static let failOnHarm = Flag.bool(
    "fail-on-harm",
    "Write nothing and exit with 3 if traffic in use would be denied or lost, if the change cannot be undone, or if "
      + "the preview is incomplete.")

  let invocation: Invocation
  var request: APIRequest
  /// Formats the problems that the servers report.
  var lines: ([ConfigReport.Problem]) -> [String] = { $0.map(\.sentence) }

  /// - Parameter switches: the flags that are passed on as parameters of the same name.
  init(_ path: String, _ invocation: Invocation, texts: [Flag<String>], switches: [Flag<Bool>]) throws {
    self.invocation = invocation
    request = APIRequest("PUT", path, invocation.queryOptions)
    try request.add(texts, of: invocation)
    for flag in switches where invocation[flag] { request.add(flag.name, "") }
  }

  /// Prints the changes and their effects.
  ///
  /// - Throws: if the servers would reject the change, or if `-fail-on-harm` stops it.
  func preview() async throws -> ConfigReport {
    var request = request
    request.add("dry-run", "")
    if let index = invocation[Self.unchangedSince] { request.add("cas", String(index)) }
    let report = try await send(request)
    if try !ReportFormat.isJSON(invocation), !report.text.isEmpty, report.problems.isEmpty {
      invocation.console.out(report.text + "\n")
    }
    guard report.problems.isEmpty else { throw CommandFailure(undecodable: Lines.join(lines(report.problems))) }
    guard invocation.values.names.contains(Self.failOnHarm.name), invocation[Self.failOnHarm], !report.changes.isEmpty
    else { return report }
    let harms =
      report.listsHarms
      ? report.harms.map(\.text) : ["The servers could not preview this change."]
    if harms.isEmpty { return report }
    if try ReportFormat.isJSON(invocation) { try finish(report, "") }
    throw CommandFailure(
      Lines.join(
        ["Error: -fail-on-harm stops this change. Nothing was written."]
          + AgentReleases.abridged(harms).map { "  " + $0 }), code: 3)
  }

  /// Previews the change and, unless `-dry-run` is given, writes it. The write fails if a record that it
  /// depends on has changed since the preview.
  ///
  /// - Parameter undo: returns the command line that reverts the written change.
  func run(undo: (ConfigReport) -> String) async throws {
    let preview = try await preview()
    guard !preview.changes.isEmpty else { return try finish(preview, "Nothing to change.") }
    if invocation[Self.dryRun] { return try finish(preview, "\(preview.counts). Nothing was written (-dry-run).") }
    var request = request
    precondition(
      !request.query.contains { $0.name == "dry-run" }, "only the preview's copy of the request is a dry run")
    request.add("cas", String(preview.index))
    var report = preview
    let written = try await send(
      request, advice: "If the servers did not respond, check the history to see whether the change was made.")
    report.index = written.index
    report.changes = written.changes
    // Somebody else may have made the same change in the meantime.
    guard !written.changes.isEmpty else { return try finish(report, "Nothing to change.") }
    let count = written.changes.count == 1 ? "1 change" : "\(written.changes.count) changes"
    let scope = invocation.namedScope
    let flags = [("namespace", scope.namespace), ("partition", scope.partition)].compactMap { flag, name in
      name.flatMap { $0 == "*" ? nil : " -\(flag)=\($0)" }
    }
    let needsForce = written.changes.contains { [$0.before, $0.after].contains { $0?.isFromKubernetes == true } }
    let command = undo(written) + (needsForce ? " -force" : "") + flags.joined()
    let advice = preview.harms(.irreversible).isEmpty ? "To undo: \(command)" : "A rollback cannot undo it."
    try finish(report, "Made \(count) at index \(written.index). \(advice)")
  }

  func finish(_ report: ConfigReport, _ summary: String) throws {
    guard try ReportFormat.isJSON(invocation) else { return invocation.console.out(summary) }
    invocation.console.out(String(wire: Array(report.json.utf8).withUnsafeBytes { prettyJSON($0) }).trimmed)
  }

  private func send(_ request: APIRequest, advice: String? = nil) async throws -> ConfigReport {
    _ = try ReportFormat.isJSON(invocation)
    let client = try invocation.client()
    return try await explaining("Error") {
      try ConfigReport(from: try await client.perform(request).json(), DecodingContext(.api))
    } unless: { error in
      let uncertain = advice.map { CommandFailure("Error: \(describe(error))\n\($0)").caused(by: error) }
      guard case ClientError.unexpectedStatus(let code, let body) = error else { return uncertain }
      if code == 404 || FailureKind(error) == .unknownMethod {
        return CommandFailure(
          "The agent or its servers run Consul, so the change cannot be previewed or made atomically. "
            + "Nothing was written. Migrate them, or write one entry at a time.")
      }
      if [400, 409, 410].contains(code) { return CommandFailure("Error: \(body)").caused(by: error) }
      return code >= 500 ? uncertain : nil
    }
  }
}

extension APIRequest {
  /// Adds the given flags as query parameters of the same name.
  ///
  /// - Throws: if a flag is empty. An unset variable in a script must not widen the selection.
  mutating func add(_ flags: [Flag<String>], of invocation: Invocation) throws {
    for flag in flags where invocation.values.names.contains(flag.name) {
      if invocation[flag].isEmpty { throw CommandFailure("-\(flag.name) is empty: give it a value, or omit it") }
      add(flag.name, invocation[flag])
    }
  }
}
