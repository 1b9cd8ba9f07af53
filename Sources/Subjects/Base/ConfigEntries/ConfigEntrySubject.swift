import Model
import ProconsulACL
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI

/// Config entries, and what follows from them: intentions, discovery chains, gateways and the topology of the mesh.
package enum ConfigEntrySubject: Subject {
  package static let commands: [any LogCommand.Type] = [
    ConfigEntryRequest.self, ConfigEntryBatch.self, IntentionRequest.self,
  ]
  package static let queries: [any ReadQuery.Type] = [
    ConfigEntryGet.self, ConfigEntryList.self, ConfigEntryListAll.self, ServiceConfigurationGet.self,
    DiscoveryChainGet.self, IntentionList.self, IntentionGet.self, IntentionMatch.self,
    IntentionCheck.self, IntentionUpstreams.self, IntentionDestinations.self, CatalogGatewayServices.self,
    ServiceGateways.self, GatewayServiceDump.self, GatewayIntentions.self, ServiceTopologyGet.self,
    ImportingPartitions.self, ExportingPartitions.self, GroupServiceNodes.self,
  ]
  package static let writes: [any WriteRequest.Type] = [
    ConfigEntryApply.self, ConfigEntryDelete.self, IntentionApply.self,
  ]
  package static let endpoints = Endpoints.configEntries + Endpoints.intentions + Endpoints.discoveryChain

  package static let snapshotSections = [entrySection, legacyIntentionSection]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    let proposals = leader.proposals
    leader.add(BootstrapEntries(leader))
    leader.add(
      GatewayController(datacenter: leader.datacenter, store: leader.store, loop: leader.loop) { proposals.propose($0) }
    )
  }

  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    transaction.removeConfigEntries(limit: &limit)
  }

  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    guard let secondary = leader.secondary, leader.scope.isDefaultPartition else { return }
    let needsToken = leader.components[AccessControlSettings.self]?.fallback == .deny
    leader.add(
      ConfigEntryReplicator(
        secondary, datacenter: leader.datacenter, needsToken: needsToken, current: leader.current, loop: leader.loop,
        logger: leader.logger, proposals: leader.proposals))
  }

  private static let entrySection = SnapshotSection(
    SnapshotRecord.configEntry, of: ConfigEntryRequest.self, feature: .configEntries,
    indexes: [IndexName.configEntries, IndexName.gatewayServices, IndexName.meshTopology, IndexName.legacyIntentions]
  ) { tables, writer in
    for row in tables.configEntries.rows.values {
      var request = ConfigEntryRequest()
      request.entry = row.entry
      try writer.add(request)
    }
  } restore: { request, transaction in
    transaction.store(request.entry)
  }.namespaced

  /// Such intentions are collected, and converted when all config entries are known.
  private static var legacyIntentionSection: SnapshotSection {
    var section = SnapshotSection(SnapshotRecord.legacyIntention, of: Intention.self, feature: nil) { _, _ in
    } restore: { intention, transaction in
      transaction.tables[unconverted].append(intention)
    }
    section.finish = { (transaction) throws(SnapshotError) in
      try transaction.restore(transaction.tables[unconverted])
      transaction.tables[unconverted] = []
    }
    return section
  }

  private static let unconverted = StateKey<[Intention]>(initially: [])
}

extension SnapshotRecord {
  package static let configEntry: UInt8 = 22
  /// Intentions of releases before 1.9. Never written: they are converted to config entries.
  package static let legacyIntention: UInt8 = 12
}
