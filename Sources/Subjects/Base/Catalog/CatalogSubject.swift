import Model
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI

/// Nodes, service instances and their health checks.
package enum CatalogSubject: Subject {
  package static let commands: [any LogCommand.Type] = [RegisterRequest.self, DeregisterRequest.self]
  package static let queries: [any ReadQuery.Type] = [
    CatalogNodes.self, CatalogServices.self, CatalogServiceList.self, CatalogServiceNodes.self,
    CatalogNodeServices.self, CatalogNodeServiceList.self, CatalogByAddress.self, HealthServiceNodes.self,
    HealthServiceChecks.self, HealthNodeChecks.self, HealthChecksInState.self, NodeDetailsList.self,
    NodeDetailsQuery.self, ServiceDump.self, UsageQuery.self, HealthProblems.self, HealthOfServices.self,
  ]
  package static let writes: [any WriteRequest.Type] = [
    Fenced<CatalogRegister>.self, Fenced<CatalogDeregister>.self, CatalogMaintenance.self,
  ]
  package static let endpoints = Endpoints.catalog + Endpoints.health

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.registration, of: RegisterRequest.self, feature: nil,
      indexes: [IndexName.nodes, IndexName.services, IndexName.checks]
    ) { tables, writer in
      try writer.addRegistrations(of: tables)
    } restore: { request, transaction in
      try transaction.restore(request)
    }
    .withFeatures { (request: RegisterRequest) in
      (request.service?.features ?? []) + (request.check?.storedFeatures ?? [])
    } inState: { tables in
      Set(tables.services.rows.values.lazy.flatMap(\.service.value.features))
        .union(tables.checks.rows.values.lazy.flatMap(\.value.storedFeatures))
    }
    .namespaced
  ]

  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    while limit > 0, let entry = transaction.tables.services.rows.first {
      transaction.removeService(
        entry.service.value.id, node: NodeKey(entry.nodeName, peer: entry.service.value.peerName))
      limit -= 1
    }
  }
}
