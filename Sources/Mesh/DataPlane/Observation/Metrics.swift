import NIOCore
import Synchronization

/// Why input from others was not taken.
enum Refusal: String, CaseIterable {
  case denied, handshake, flood
  case wrongIdentity = "wrong_identity"
  case malformedRequest = "malformed_request"
  case oversizedHead = "oversized_head"
  case slowCaller = "slow_caller"
  case noChain = "no_chain"
  case tooManyConnections = "too_many_connections"
  case rateLimited = "rate_limited"
}

/// One worker's counts for a cluster or a route.
final class Traffic {
  /// Milliseconds. A subset of Envoy's, so that both can be added up.
  private static let bounds: [Double] = [
    0.5, 1, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000, .infinity,
  ]

  var connections = 0
  var connectFailures = 0
  var retries = 0
  var ejections = 0
  private var overflows = 0
  private var timeouts = 0
  private var bytes = (sent: 0, received: 0)
  /// By the first digit of the status; 0 where there was none.
  private var classes = [Int](repeating: 0, count: 6)
  private var buckets = [Int](repeating: 0, count: bounds.count)
  private var time = 0.0

  func add(_ passage: Passage) {
    bytes = (bytes.sent + passage.bytesReceived, bytes.received + passage.bytesSent)
    if let failure = passage.failure {
      if failure == .overflow { overflows += 1 }
      if failure == .timeout { timeouts += 1 }
    }
    guard passage.request != nil else { return }
    let milliseconds = passage.milliseconds
    classes[min(passage.status / 100, 5)] += 1
    buckets[Self.bounds.firstSorted { $0 >= milliseconds }] += 1
    time += milliseconds
  }

  func describeRequests(_ prefix: String, _ labels: String, to samples: inout Samples) {
    let total = classes.reduce(0, +)
    samples.add("\(prefix)_rq_total", labels, total)
    guard total > 0 else { return }
    for digit in 1...5 {
      samples.add("\(prefix)_rq_xx", "\(labels),envoy_response_code_class=\"\(digit)\"", classes[digit])
    }
    var below = 0
    func add(_ suffix: String, _ labels: String, _ value: Double) {
      samples.add(family: "\(prefix)_rq_time histogram", "\(prefix)_rq_time_\(suffix){\(labels)}", value)
    }
    for (bound, count) in zip(Self.bounds, buckets) {
      below += count
      add("bucket", "\(labels),le=\"\(bound.isFinite ? Samples.text(bound) : "+Inf")\"", Double(below))
    }
    add("sum", labels, time)
    add("count", labels, Double(total))
  }

  /// Under the names that Envoy has for the same, so that dashboards and alerts hold for both.
  func describeCluster(_ labels: String, to samples: inout Samples) {
    describeRequests("envoy_cluster_upstream", labels, to: &samples)
    let counts: KeyValuePairs = [
      "upstream_cx_total": connections, "upstream_cx_connect_fail": connectFailures, "upstream_rq_retry": retries,
      "upstream_rq_timeout": timeouts, "upstream_rq_pending_overflow": overflows,
      "upstream_cx_tx_bytes_total": bytes.sent,
      "upstream_cx_rx_bytes_total": bytes.received, "outlier_detection_ejections_enforced_total": ejections,
    ]
    for (name, count) in counts { samples.add("envoy_cluster_\(name)", labels, count) }
  }
}

/// Series in Prometheus's text format. Those of the same name and labels are added up.
struct Samples: Sendable {
  private var families: [String: [String]] = [:]
  private var values: [String: Double] = [:]

  mutating func add(_ name: String, _ labels: String, _ value: Int, type: String = "counter") {
    add(family: "\(name) \(type)", "\(name){\(labels)}", Double(value))
  }

  mutating func add(family: String, _ series: String, _ value: Double) {
    if values[series] == nil { families[family, default: []].append(series) }
    values[series, default: 0] += value
  }

  var text: String {
    families.sorted { $0.key < $1.key }
      .map { family, series in "# TYPE \(family)\n" + series.map { "\($0) \(Self.text(values[$0] ?? 0))\n" }.joined() }
      .joined()
  }

  static func text(_ value: Double) -> String { Int(exactly: value).map(String.init) ?? String(value) }

  static func labels(_ pairs: KeyValuePairs<String, String>) -> String {
    pairs.map { name, value in
      let escaped = value.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }
      return "\(name)=\"\(escaped.joined())\""
    }.joined(separator: ",")
  }
}

extension Worker {
  func describe(to samples: inout Samples) {
    let snapshot = configuration.snapshot
    let source = Samples.labels([
      "consul_source_service": snapshot.service, "consul_source_datacenter": snapshot.datacenter,
    ])
    for (name, cluster) in clusters {
      let (settings, isLocal) = (cluster.settings, cluster.settings.role == .local)
      let place = settings.source?.datacenter ?? ""
      let labels = Samples.labels([
        "envoy_cluster_name": name, "consul_destination_service": isLocal ? "" : settings.service,
        "consul_destination_datacenter": isLocal ? "" : place.isEmpty ? snapshot.datacenter : place,
      ])
      cluster.traffic.describeCluster("\(source),\(labels)", to: &samples)
    }
    for (name, traffic) in routeTraffic {
      traffic.describeRequests("consul_proxy_route", "\(source),\(Samples.labels(["route": name]))", to: &samples)
    }
    for refusal in Refusal.allCases {
      samples.add("consul_proxy_refused_total", "\(source),reason=\"\(refusal.rawValue)\"", refusals[refusal] ?? 0)
    }
    samples.add("consul_proxy_connections", source, connections.count, type: "gauge")
  }
}

/// Answers `/ready` and `/metrics`. It changes nothing and shows no secret.
final class Administration: StreamDelegate {
  private let stream: any Stream
  private let worker: Worker

  init(_ stream: any Stream, _ worker: Worker) { (self.stream, self.worker) = (stream, worker) }

  func received(_ part: Part) {
    guard case .head(let request, _) = part else { return }
    switch request.path {
    case "/ready" where worker.isDraining: stream.answer(request, 503, "DRAINING\n")
    case "/ready" where worker.observers.closedParts.load(ordering: .relaxed) > 0:
      stream.answer(request, 503, "CLOSED\n")
    case "/ready": stream.answer(request, 200, "LIVE\n")
    case "/metrics", "/stats/prometheus":
      worker.observers.samples(on: worker.loop).assumeIsolated().whenSuccess { [self] in
        if stream.delegate === self { stream.answer(request, 200, $0.text, type: "text/plain; version=0.0.4") }
      }
    default: stream.answer(request, 404, "There are /ready and /metrics.\n")
    }
  }

  func failed(_ failure: Failure) {}
  func congested(_ isCongested: Bool) {}
  func tick(_ now: NIODeadline) {}
}
