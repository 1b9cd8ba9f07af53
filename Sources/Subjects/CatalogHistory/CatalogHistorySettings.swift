import Model
import ProconsulSubjectAPI

/// The configuration block `catalog_history`.
struct CatalogHistorySettings: Sendable {
  /// In bytes.
  private static let defaultSizeMax = 32 << 20

  var feed = RetentionRule(sizeLimit: defaultSizeMax)
  var timeline = RetentionRule(prefix: CatalogChange.timelineKey, duration: .hours(24), sizeLimit: defaultSizeMax)
}

extension CatalogHistorySettings: SubjectSettings {
  static let title = "History of the catalog"

  static let options = [
    SubjectOption(
      "catalog_history.feed.retention", .duration, default: "15m",
      "How long a server keeps catalog changes for the change feed; 0s keeps none."),
    SubjectOption(
      "catalog_history.feed.max_bytes", .int, default: .int(Int64(defaultSizeMax)),
      "The memory limit of the change feed, in bytes. Above it, the oldest changes are dropped early."),
    SubjectOption(
      "catalog_history.timeline.retention", .duration, default: "24h",
      "How long a server keeps registrations, deregistrations and status changes for the timeline."),
    SubjectOption(
      "catalog_history.timeline.max_bytes", .int, default: .int(Int64(defaultSizeMax)),
      "The memory limit of the timeline, in bytes. Above it, the oldest changes are dropped early."),
  ]

  init(_ reader: inout some OptionReader) {
    feed = RetentionRule(block: "catalog_history.feed", &reader)
    timeline = RetentionRule(prefix: CatalogChange.timelineKey, block: "catalog_history.timeline", &reader)
  }
}
