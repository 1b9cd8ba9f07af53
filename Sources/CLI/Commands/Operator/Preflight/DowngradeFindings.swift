import ConsulClient
import Model
import ProconsulEnrollment

import struct ProconsulKernel.LogFeature
import struct ProconsulOperator.DowngradeReport

/// `consul operator preflight -downgrade`: what prevents going back to an earlier release.
extension PreflightReport {
  private static let restoreRemedy = """
    Run "consul snapshot save" and then "consul snapshot restore", and check again. The restore resets the log. It also \
    erases the histories of keys, config entries and the catalog, and any write made after the save.
    """

  /// - Parameter release: empty for the previous minor release.
  static func ofDowngrade(to release: String, _ client: ConsulClient) async throws -> PreflightReport {
    var request = APIRequest("PUT", "/v1/operator/downgrade/check")
    if !release.isEmpty { request.add("to", release) }
    let json = try await explaining("Error checking the downgrade") { [request] in
      try await client.perform(request).json()
    }
    return PreflightReport(try DowngradeReport(from: json, DecodingContext(.api)))
  }

  init(_ downgrade: DowngradeReport) {
    self.init()
    downgradeTarget = downgrade.release
    let older = "Proconsul \(downgrade.release)"
    add(
      downgrade.inState.map { feature in
        guard feature == LogFeature.enrollment.name else {
          return Finding(
            .critical, .state, "Stored records use features that \(older) does not support.",
            remedy: "Delete those records, or remove the feature from them, and check again.", item: feature)
        }
        return Finding(
          .critical, .state, "The datacenter uses enrollment (-init and join tokens), which \(older) does not support.",
          remedy: """
            Enrollment cannot be turned off, so these servers cannot go back. See "Leaving enrollment" on the Upgrading \
            page of the manual.
            """)
      })
    add(
      downgrade.inLog.map {
        Finding(
          .critical, .log, "The Raft log has entries that \(older) cannot apply.", remedy: Self.restoreRemedy, item: $0)
      })
    guard !downgrade.isLogComplete else { return }
    let text = "The leader has compacted its log, so older entries on other servers could not be checked."
    add([Finding(.unknown, .log, text, remedy: Self.restoreRemedy)])
  }
}
