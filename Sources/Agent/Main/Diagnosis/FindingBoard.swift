import Model
import ProconsulOperator
import Synchronization

/// Holds the latest findings of an agent's background tasks for `diagnose`.
final class FindingBoard: Sendable {
  private let findings = Mutex<[String: [Finding]]>([:])
  /// What a server has observed about its callers.
  let callers = Mutex(CallerObservations())
  /// Why this machine cannot update its credentials, unless the reason is only that no server responds.
  let credentialsFailure = Mutex<String?>(nil)

  /// Replaces the findings of a check.
  func set(_ new: [Finding], for check: String) { findings.withLock { $0[check] = new } }

  var all: [Finding] { findings.withLock { $0 }.sorted { $0.key < $1.key }.flatMap(\.value) }
}

extension Examination {
  /// The findings of the checks that agents run themselves. Each check contributes all its problems, or else one
  /// passing finding.
  var reportedFindings: [Finding] {
    Dictionary(grouping: measured.flatMap(\.vitals.findings), by: \.check).sorted { $0.key < $1.key }.flatMap {
      _, all in
      var seen: Set<String> = []
      let problems = all.filter { $0.status != .passing && seen.insert($0.text).inserted }
      return problems.isEmpty ? Array(all.prefix(1)) : problems
    }
  }
}
