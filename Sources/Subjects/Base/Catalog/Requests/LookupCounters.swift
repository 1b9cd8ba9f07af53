import ProconsulTelemetry

/// Counts lookups of instances by service.
struct LookupCounters {
  static let catalogService = LookupCounters("catalog.service")
  static let catalogConnect = LookupCounters("catalog.connect")
  static let healthService = LookupCounters("health.service")
  static let healthConnect = LookupCounters("health.connect")

  private let all: LabelledCounter
  private let withTag: LabelledCounter
  private let withTags: LabelledCounter
  private let empty: LabelledCounter

  init(_ prefix: String) {
    func counter(_ name: String) -> LabelledCounter { LabelledCounter("\(prefix).\(name)", label: "service") }
    all = counter("query")
    withTag = counter("query-tag")
    withTags = counter("query-tags")
    empty = counter("not-found")
  }

  func count(_ service: String, tags: [String], found: Int) {
    all.increment(service)
    if !tags.isEmpty { withTags.increment(service) }
    if tags.count == 1 { withTag.increment(service) }
    if found == 0 { empty.increment(service) }
  }
}
