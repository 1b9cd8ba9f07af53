import Basics
import Model
import NIOCore
import ProconsulProxySpec
import ProconsulTelemetry

/// Collects a worker's spans and sends them to the collector, as the proxy sends any request.
final class SpanExporter {
  private static let batchMax = 256

  private let settings: ProxyTracing
  private let service: String
  private let routes: Routes
  private let worker: Worker
  private var spans: [TraceSpan] = []

  init?(_ snapshot: ProxySnapshot, _ worker: Worker) {
    guard let settings = snapshot.tracing, let cluster = settings.cluster else { return nil }
    (self.settings, self.worker, service) = (settings, worker, snapshot.service)
    routes = Routes(RouteTable(cluster.name, to: cluster.name), worker)
  }

  var sampleRatio: Double { settings.sampleRatio }

  func add(_ passage: Passage, isInbound: Bool) {
    guard let context = passage.trace, context.isSampled, let request = passage.request else { return }
    let now = WallClock.nanoseconds
    let tags: KeyValuePairs<String, String?> = [
      "http.method": request.method, "http.url": "http://\(request.authority.prefix(256))\(request.path.prefix(256))",
      "http.status_code": String(passage.status), "upstream_cluster": passage.cluster?.settings.name,
      "upstream_address": passage.instance?.name,
      "error": passage.failure?.rawValue ?? (passage.status >= 500 ? "true" : nil),
    ]
    var span = TraceSpan(
      "\(request.method) \(passage.cluster?.settings.service ?? service)", isInbound ? .server : .client, context,
      start: now - (passage.end - passage.start).nanoseconds)
    (span.end, span.hasFailed) = (now, passage.failure != nil || passage.status >= 500)
    span.tags = tags.compactMap { key, value in value.map { (key, $0) } }
    spans.append(span)
    if spans.count >= Self.batchMax { flush() }
  }

  func flush() {
    if spans.isEmpty { return }
    let head = Head("POST", settings.path, authority: settings.collector?.authority ?? "")
    var extra = HTTPHeaderModifiers()
    extra.set = settings.headers
    HeaderChanges([extra], problem: worker.problem).apply(to: head)
    let origin = TelemetryOrigin(service: service)
    let message = settings.format == .zipkin ? spans.zipkin(from: origin) : spans.otlp(from: origin)
    spans = []
    var body = ByteBuffer()
    switch settings.format {
    case .zipkin: head.headers["content-type"] = "application/json"
    case .otlpHTTP: head.headers["content-type"] = "application/x-protobuf"
    case .otlpGRPC:
      (head.headers["content-type"], head.acceptsTrailers) = ("application/grpc", true)
      body.writeMultipleIntegers(UInt8(0), UInt32(message.count))
    }
    body.writeBytes(message)
    head.length = body.readableBytes
    Errand([.head(head, ends: false), .body(body, ends: true)], by: routes, worker) { [worker] passage in
      let code = passage.response?.headers["grpc-status"] ?? "0"
      guard passage.status / 100 != 2 || code != "0" else { return }
      worker.complain(
        "the collector did not take spans", ["status": code == "0" ? String(passage.status) : "gRPC \(code)"])
    }
  }
}
