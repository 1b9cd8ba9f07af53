import Model
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore

/// Nodes, service instances and their health checks.
enum CatalogSubject: Subject {
  static let commands: [any LogCommand.Type] = [RegisterRequest.self, DeregisterRequest.self]
  static let queries: [any ReadQuery.Type] = [
    CatalogNodes.self, CatalogServices.self, CatalogServiceList.self, CatalogServiceNodes.self,
    CatalogNodeServices.self, CatalogNodeServiceList.self, CatalogByAddress.self, HealthServiceNodes.self,
    HealthServiceChecks.self, HealthNodeChecks.self, HealthChecksInState.self, NodeDetailsList.self,
    NodeDetailsQuery.self, ServiceDump.self, UsageQuery.self, HealthProblems.self,
  ]
  static let writes: [any WriteRequest.Type] = [Fenced<CatalogRegister>.self, Fenced<CatalogDeregister>.self]
  static let endpoints = Endpoints.catalog + Endpoints.health

  static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.registration, of: RegisterRequest.self, feature: nil,
      indexes: [IndexName.nodes, IndexName.services, IndexName.checks]
    ) { tables, writer in
      try writer.addRegistrations(of: tables)
    } restore: { request, transaction in
      try transaction.restore(request)
    }
  ]
}
