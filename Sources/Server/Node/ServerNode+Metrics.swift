import Basics
import Model
import ProconsulBaseSubjects
package import ProconsulCA
import ProconsulCertificates
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
package import ProconsulTelemetry

extension ServerNode {
  /// Updates the gauges of the server and its state.
  package func collectMetrics(into registry: MetricsRegistry) {
    let status = raft.currentStatus
    registry.gauge("raft.applied_index").set(Double(status.appliedIndex))
    registry.gauge("raft.last_index").set(Double(status.lastLogIndex))
    registry.gauge("raft.incomplete").set(status.isIncomplete ? 1 : 0)
    registry.gauge("raft.peers").set(Double(status.latestConfiguration.servers.count))
    registry.gauge("state.differing_tables").set(
      Double(comparedState.differingTables.count + comparer.disputedTables.count))
    registry.gauge("session_ttl.active").set(
      Double(leaderTasks.components.required(SessionLeaderTask.self).activeCount))
    if isLeader, let oldest = raft.oldestEntryTime {
      let seconds = Double(SystemClock.wallTime().seconds) - Double(oldest.seconds)
      registry.gauge("raft.leader.oldestLogAge").set(seconds * 1000)
    }
    if let (root, signing) = authorityExpiry {
      registry.gauge("mesh.active-root-ca.expiry").set(Double(root) - Double(WallClock.seconds))
      registry.gauge("mesh.active-signing-ca.expiry").set(Double(signing) - Double(WallClock.seconds))
    }
    collectStateMetrics(into: registry)
  }

  /// When the mesh's root and this datacenter's signing certificate expire, in seconds since 1970.
  package var authorityExpiry: (root: Int64, signing: Int64)? {
    guard let root = store.current.activeCARoot else { return nil }
    let own = try? SigningChain(recordedIn: root).certificate
    return (root.notAfter.unixSeconds, own?.notAfter ?? root.notAfter.unixSeconds)
  }

  /// Whether this datacenter signs with an intermediate that should have been replaced some time ago.
  package var isIntermediateOverdue: Bool {
    let chain = store.current.activeCARoot.flatMap { try? SigningChain(recordedIn: $0) }
    return chain?.isOverdue(at: WallClock.now().unixSeconds) ?? false
  }

  /// What is wrong with the provider of the mesh's CA; nil on followers.
  package func examineAuthority() -> CAProblem? { leaderTasks.components[CAManager.self]?.examineProvider() }

  private func collectStateMetrics(into registry: MetricsRegistry) {
    let datacenter = [MetricLabel("datacenter", settings.datacenter)]
    let snapshot = store.current
    let usage = snapshot.usage()
    registry.gauge("state.nodes", datacenter).set(Double(usage.nodes))
    registry.gauge("state.services", datacenter).set(Double(usage.services))
    registry.gauge("state.service_instances", datacenter).set(Double(usage.serviceInstances))
    registry.gauge("state.kv_entries", datacenter).set(Double(usage.kvEntries))
    serverTasks.recordMetrics(in: registry)
    for kind in UsageCounts.meshKinds {
      registry.gauge("state.connect_instances", datacenter + [MetricLabel("kind", kind)])
        .set(Double(usage.instancesByKind[kind] ?? 0))
    }
    for kind in ConfigEntryKind.allCases {
      registry.gauge("state.config_entries", datacenter + [MetricLabel("kind", kind.rawValue)])
        .set(Double(snapshot.configEntries([kind]).value.count))
    }
    let servers = snapshot.serviceNodes("consul", tags: []).value.count
    registry.gauge("state.billable_service_instances", datacenter)
      .set(Double(usage.billableInstances(servers: servers)))
  }
}
