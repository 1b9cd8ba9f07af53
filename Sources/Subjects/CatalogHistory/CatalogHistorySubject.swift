import ProconsulKernel
import ProconsulRoutes
import ProconsulSubjectAPI
import ProconsulTelemetry

/// The recent changes of the catalog: a feed of all of them, and a timeline of what happened to a service or a node.
enum CatalogHistorySubject: Subject {
  static let queries: [any ReadQuery.Type] = [CatalogListChanges.self, CatalogListContents.self, CatalogTimeline.self]
  static let endpoints = Endpoints.catalogHistory
  static let settings: (any SubjectSettings.Type)? = CatalogHistorySettings.self

  private static let file = SnapshotAttachment(
    fileName: "catalog-history", content: "the history of the catalog",
    failures: MetricsRegistry.shared.counter("catalog.history.failures"))

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] {
    [
      HistoryKeeper<CatalogChange>(
        server, file: server.localFile(file), thread: "catalog-history", sizeMetric: "catalog.history.size")
    ]
  }
}
