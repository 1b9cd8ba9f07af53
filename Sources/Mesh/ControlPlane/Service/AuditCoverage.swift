import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// Decides when one Envoy may fail to report audited calls. A pure core.
struct AuditCoverage {
  /// Well within the time for which a blind spot holds.
  private static let reminderInterval = GoDuration.minutes(5)

  /// Whether Envoy has had listeners before, perhaps from another stream.
  var mayHaveConnections = false
  private var audits: [ServiceName: CallerPolicy] = [:]
  private var remindAt = Timestamp()

  /// Call it for each configuration that Envoy is to get.
  mutating func blindSpots(changingTo next: [ServiceName: CallerPolicy], now: Timestamp) -> [AuditBlindSpot] {
    let changed = next.filter { audits[$0.key] != $0.value }.keys
    audits = next
    if !changed.isEmpty { remindAt = now }
    return exchange(&mayHaveConnections, with: true)
      ? changed.map { AuditBlindSpot(.openConnections, of: $0, now: now) } : []
  }

  /// Call it regularly for an Envoy that is registered with no agent.
  mutating func blindSpotsWithoutAgent(now: Timestamp) -> [AuditBlindSpot] {
    guard remindAt <= now else { return [] }
    remindAt = now.adding(Self.reminderInterval)
    return audits.keys.map { AuditBlindSpot(.agentlessEnvoy, of: $0, now: now) }
  }
}
