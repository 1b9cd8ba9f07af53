import Model
import ProconsulKernel
import ProconsulRoutes
import ProconsulSubjectAPI
import ProconsulTelemetry

/// Previews, atomic changes and rollbacks of config entries, and the history of ACL policies.
enum ConfigHistorySubject: Subject {
  static let queries: [any ReadQuery.Type] = [ConfigListChanges.self]
  static let writes: [any WriteRequest.Type] = [ConfigApply.self, ConfigRollback.self, PolicyRollback.self]
  static let endpoints = Endpoints.configHistory
  static let settings: (any SubjectSettings.Type)? = ConfigHistorySettings.self

  private static let file = SnapshotAttachment(
    fileName: "config-history", content: "the history of config entries and policies",
    failures: MetricsRegistry.shared.counter("config.history.failures"))

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] {
    [
      HistoryKeeper<ConfigChange>(
        server, file: server.localFile(file), thread: "config-history", sizeMetric: "config.history.size")
    ]
  }
}

/// The configuration block `config_history`.
struct ConfigHistorySettings: Sendable {
  /// In bytes.
  private static let defaultSizeMax = 32 << 20

  var rule = RetentionRule(duration: .hours(720), sizeLimit: defaultSizeMax)
}

extension ConfigHistorySettings: SubjectSettings {
  static let title = "History of config entries and policies"

  static let options = [
    SubjectOption(
      "config_history.retention", .duration, default: "720h",
      "How long a server keeps the changes of config entries and ACL policies; 0s keeps none."),
    SubjectOption(
      "config_history.max_bytes", .int, default: .int(Int64(defaultSizeMax)),
      "The memory limit of this history, in bytes. Above it, the oldest changes are dropped early."),
  ]

  init(_ reader: inout some OptionReader) { rule = RetentionRule(block: "config_history", &reader) }
}
