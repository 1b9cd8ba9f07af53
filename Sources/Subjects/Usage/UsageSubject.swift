import Model
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI

/// What agents and proxies observe, so that operators can tighten permissions without guessing: the last use of each token, the
/// permissions that a recorded token uses, and the calls that a denial in audit mode would block.
///
///     request, proxy ─▶ journal ─▶ UsageReporter ──report──▶ ObservationWriter ─▶ log ─▶ observations ◂── routes, of all datacenters
enum UsageSubject: Subject {
  static let queries: [any ReadQuery.Type] = [TokenUseList.self, RecordingRead.self, AuditedCallList.self]
  static let writes: [any WriteRequest.Type] = [
    TokenUseReport.self, RecordingReport.self, RecordingCheck.self, AuditedCallReport.self, BlindSpotReport.self,
    AuditedCallAllow.self,
  ]
  static var endpoints: [Endpoint] { TokenUsageEndpoints.all + AuditEndpoints.all }

  /// Servers may differ in their observations, so removing observations does not count against the limit.
  static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    let state = transaction.snapshot()
    let scope = transaction.scope
    let calls = state.observations(prefix: AuditedCall.keyPrefix).filter {
      guard let call = AuditedCall(stored: $0.value) else { return false }
      return call.destination.scope == scope || (call.source.scope == scope && call.sourcePeer.isEmpty)
    }
    let spots = Array(state.observations(prefix: AuditBlindSpot.keyPrefix + AuditedCall.key(of: scope)))
    var removal = ObservationUpdate()
    removal.values = StringMap((calls + spots).map { (key: $0.key, value: "") })
    _ = transaction.within(.default) { removal.apply(to: &$0) }
  }

  static func addLeaderTasks(to leader: inout LeaderContext) {
    leader.add(ObservationWriter(leader))
    leader.add(ReportHorizon(leader))
  }
}

extension LogFeature {
  /// Servers without this feature would drop the reports, and agents without it send none.
  package static let usageReports = LogFeature(name: "a report of usage", consul: nil)
}

extension ServerContext {
  /// The agents of this datacenter that send no reports.
  var silentAgents: [String] {
    AgentReleases.abridged(components[AgentReleases.self]?.agents(lacking: .usageReports) ?? [])
  }
}
