import ProconsulTelemetry

/// What requests count. Found once; counting goes straight to the counters.
enum RequestMetrics {
  static let catalogService = LookupCounters("catalog.service")
  static let catalogConnect = LookupCounters("catalog.connect")
  static let healthService = LookupCounters("health.service")
  static let healthConnect = LookupCounters("health.connect")

  /// For the `duration` of a query or write.
  static func duration(_ name: String, isHot: Bool = false) -> MetricSample? {
    MetricsRegistry.shared.sample(name, isHot: isHot)
  }
}

/// Counts lookups of instances by service.
struct LookupCounters {
  private let all: LabelledCounter
  private let withTag: LabelledCounter
  private let withTags: LabelledCounter
  private let empty: LabelledCounter

  init(_ prefix: String) {
    func counter(_ name: String) -> LabelledCounter { LabelledCounter("\(prefix).\(name)", label: "service") }
    (all, withTag, withTags, empty) = (
      counter("query"), counter("query-tag"), counter("query-tags"), counter("not-found")
    )
  }

  func count(_ service: String, tags: [String], found: Int) {
    all.increment(service)
    if !tags.isEmpty { (tags.count == 1 ? withTag : withTags).increment(service) }
    if found == 0 { empty.increment(service) }
  }
}
