import ProconsulKernel
import ProconsulRoutes
import ProconsulSubjectAPI
import ProconsulTelemetry

/// The recent changes of keys: reading them in order, reading keys as they were, rollbacks and purges.
enum KeyHistorySubject: Subject {
  static let commands: [any LogCommand.Type] = [KVPurge.self]
  static let queries: [any ReadQuery.Type] = [KVListPage.self, KVListChanges.self, KVListVersions.self]
  static let writes: [any WriteRequest.Type] = [KVRollback.self, KVPurge.self]
  static let endpoints = Endpoints.keyHistory
  static let settings: (any SubjectSettings.Type)? = HistorySettings.self

  static let snapshotAttachment: SnapshotAttachment? = SnapshotAttachment(
    fileName: "kv-history", content: "the history of keys",
    failures: MetricsRegistry.shared.counter("kvs.history.failures"))

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] {
    [HistoryKeeper<KeptChange>(server, file: server.attachment, thread: "key-history", sizeMetric: "kvs.history.size")]
  }
}
