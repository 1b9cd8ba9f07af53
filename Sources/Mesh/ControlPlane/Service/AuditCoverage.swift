import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// Determines the blind spots of one Envoy: the times when it may fail to report audited calls. A pure core.
struct AuditCoverage {
  /// How often a blind spot is reported again. This is well within the time for which a report stays valid.
  private static let reminderInterval = GoDuration.minutes(5)

  /// Whether Envoy has had listeners before, perhaps from another stream.
  var mayHaveConnections = false
  private var audits: [ServiceName: CallerPolicy] = [:]
  private var remindAt = Timestamp()

  /// Call this for each configuration that is about to be sent to Envoy.
  mutating func blindSpots(changingTo next: [ServiceName: CallerPolicy], now: Timestamp) -> [AuditBlindSpot] {
    let changed = next.filter { audits[$0.key] != $0.value }.keys
    audits = next
    if !changed.isEmpty { remindAt = now }
    return exchange(&mayHaveConnections, with: true)
      ? changed.map { AuditBlindSpot(.openConnections, of: $0, now: now) } : []
  }

  /// Call this regularly for an Envoy that is not registered with any agent.
  mutating func blindSpotsWithoutAgent(now: Timestamp) -> [AuditBlindSpot] {
    guard remindAt <= now else { return [] }
    remindAt = now.adding(Self.reminderInterval)
    return audits.keys.map { AuditBlindSpot(.agentlessEnvoy, of: $0, now: now) }
  }
}
