import Basics

/// One worker's counters for a cluster, a route or a filter chain.
final class TrafficStats {
  /// In milliseconds. A subset of Envoy's buckets, so that the histograms of both proxies can be aggregated.
  private static let bucketBounds: [Double] = [
    0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000, .infinity,
  ]

  var connections = 0
  var connectFailures = 0
  var retries = 0
  var ejections = 0
  private var overflows = 0
  private var timeouts = 0
  private(set) var bytesToUpstream = 0
  private(set) var bytesFromUpstream = 0
  /// Indexed by the first digit of the status, or by 0 if there was no response.
  private var requestsByClass = [Int](repeating: 0, count: 6)
  private var buckets = [Int](repeating: 0, count: bucketBounds.count)
  private var totalMilliseconds = 0.0

  func record(_ info: StreamInfo) {
    bytesToUpstream += info.bytesReceived
    bytesFromUpstream += info.bytesSent
    if let failure = info.failure {
      if failure == .overflow { overflows += 1 }
      if failure == .timeout { timeouts += 1 }
    }
    guard info.request != nil else { return }
    let milliseconds = info.milliseconds
    requestsByClass[min(info.status / 100, 5)] += 1
    buckets[Self.bucketBounds.partitionPoint { $0 >= milliseconds }] += 1
    totalMilliseconds += milliseconds
  }

  func addRequestMetrics(prefix: String, labels: String, to samples: inout PrometheusSamples) {
    let total = requestsByClass.reduce(0, +)
    samples.add("\(prefix)_rq_total", labels, total)
    guard total > 0 else { return }
    for digit in 1...5 {
      samples.add("\(prefix)_rq_xx", "\(labels),envoy_response_code_class=\"\(digit)\"", requestsByClass[digit])
    }
    func addToHistogram(_ suffix: String, _ labels: String, _ value: Double) {
      samples.add(family: "\(prefix)_rq_time histogram", "\(prefix)_rq_time_\(suffix){\(labels)}", value)
    }
    var cumulative = 0
    for (bound, count) in zip(Self.bucketBounds, buckets) {
      cumulative += count
      let upperBound = bound.isFinite ? PrometheusSamples.format(bound) : "+Inf"
      addToHistogram("bucket", "\(labels),le=\"\(upperBound)\"", Double(cumulative))
    }
    addToHistogram("sum", labels, totalMilliseconds)
    addToHistogram("count", labels, Double(total))
  }

  /// Uses Envoy's names, so that dashboards and alerts work with both proxies.
  ///
  /// - Parameter open: the TCP connections that have not been recorded yet.
  func addClusterMetrics(labels: String, open: OpenTraffic, to samples: inout PrometheusSamples) {
    addRequestMetrics(prefix: "envoy_cluster_upstream", labels: labels, to: &samples)
    let counters: KeyValuePairs = [
      "upstream_cx_total": connections,
      "upstream_cx_connect_fail": connectFailures,
      "upstream_rq_retry": retries,
      "upstream_rq_timeout": timeouts,
      "upstream_rq_pending_overflow": overflows,
      "upstream_cx_tx_bytes_total": bytesToUpstream + open.bytesToUpstream,
      "upstream_cx_rx_bytes_total": bytesFromUpstream + open.bytesFromUpstream,
      "outlier_detection_ejections_enforced_total": ejections,
    ]
    for (name, count) in counters { samples.add("envoy_cluster_\(name)", labels, count) }
  }
}
