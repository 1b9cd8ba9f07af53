import Testing

@testable import ProconsulTelemetry

@Test func metricsAreWrittenInLinesThatToolsKnow() {
  var interval = MetricsInterval(start: 1_767_322_290)
  interval.add(MetricKey(kind: .gauge, name: "runtime.num_goroutines", labels: []), gauge: 19)
  func add(_ kind: MetricKind, _ name: String, _ labels: [MetricLabel], _ values: [Double]) {
    var aggregate = Aggregate()
    for value in values { aggregate.add(value) }
    interval.add(MetricKey(kind: kind, name: name, labels: labels), aggregate)
  }
  add(.counter, "rpc.query", [], [1, 1, 1, 1, 1])
  add(.sample, "api.http", [MetricLabel("method", "GET"), MetricLabel("path", "v1_kv_")], [0.5, 1.5])
  add(.sample, "raft.apply", [], [0.036])
  var settings = MetricsSettings()
  settings.hostName = "vm"
  #expect(
    interval.text(settings) == """
      [2026-01-02 02:51:30 +0000 UTC][G] 'consul.vm.runtime.num_goroutines': 19.000
      [2026-01-02 02:51:30 +0000 UTC][C] 'consul.rpc.query': Count: 5 Sum: 5.000
      [2026-01-02 02:51:30 +0000 UTC][S] 'consul.api.http.GET.v1_kv_': Count: 2 Min: 0.500 Mean: 1.000 Max: 1.500 \
      Stddev: 0.707 Sum: 2.000
      [2026-01-02 02:51:30 +0000 UTC][S] 'consul.raft.apply': Count: 1 Sum: 0.036
      """)
}

@Test func theLargestNumbersAreWrittenWhole() {
  var interval = MetricsInterval(start: 0)
  interval.add(MetricKey(kind: .gauge, name: "a", labels: []), gauge: .greatestFiniteMagnitude)
  #expect(interval.text(MetricsSettings()).hasSuffix("368.000"))
}
