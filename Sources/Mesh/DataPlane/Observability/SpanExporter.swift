import Basics
import Model
import NIOCore
import ProconsulProxySpec
import ProconsulTelemetry

/// Batches a worker's spans and sends them to the collector as internal requests.
final class SpanExporter {
  private static let maxBatchSize = 256

  private let settings: ProxyTracing
  private let service: String
  private let router: Router
  private let worker: Worker
  private var spans: [TraceSpan] = []

  /// Nil if tracing is off.
  init?(_ snapshot: ProxySnapshot, worker: Worker) {
    guard let settings = snapshot.tracing, let cluster = settings.cluster else { return nil }
    self.settings = settings
    self.worker = worker
    service = snapshot.service
    router = Router(RouteTable(cluster.name, to: cluster.name), worker: worker)
  }

  var sampleRatio: Double { settings.sampleRatio }

  func add(_ info: StreamInfo, isInbound: Bool) {
    guard let context = info.trace, context.isSampled, let request = info.request else { return }
    let now = worker.environment.wallClock()
    let error = info.failure?.rawValue ?? (info.status >= 500 ? "true" : nil)
    let tags: KeyValuePairs<String, String?> = [
      "http.method": request.method,
      "http.url": "http://\(request.authority.prefix(256))\(request.path.prefix(256))",
      "http.status_code": String(info.status),
      "upstream_cluster": info.cluster?.settings.name,
      "upstream_address": info.instance?.name,
      "error": error,
    ]
    let name = "\(request.method) \(info.cluster?.settings.service ?? service)"
    var span = TraceSpan(name, isInbound ? .server : .client, context, start: now - info.duration.nanoseconds)
    span.end = now
    span.hasFailed = error != nil
    span.tags = tags.compactMap { key, value in value.map { (key, $0) } }
    spans.append(span)
    if spans.count >= Self.maxBatchSize { flush() }
  }

  func flush() {
    if spans.isEmpty { return }
    let request = makeRequest(for: exchange(&spans, with: []))
    InternalRequest.send(request, through: router, worker: worker) { [worker] info in
      let grpcStatus = info.response?.headers["grpc-status"] ?? "0"
      if info.status / 100 == 2, grpcStatus == "0" { return }
      let status = grpcStatus == "0" ? String(info.status) : "gRPC \(grpcStatus)"
      worker.logThrottled("the trace collector did not accept spans", ["status": status])
    }
  }

  private func makeRequest(for batch: [TraceSpan]) -> [Part] {
    let head = Head("POST", settings.path, authority: settings.collector?.authority ?? "")
    var configured = HTTPHeaderModifiers()
    configured.set = settings.headers
    HeaderMutations([configured], onProblem: worker.reportProblem).apply(to: head)
    let origin = TelemetryOrigin(service: service)
    let message = settings.format == .zipkin ? batch.zipkin(from: origin) : batch.otlp(from: origin)
    var body = ByteBuffer()
    switch settings.format {
    case .zipkin: head.headers["content-type"] = "application/json"
    case .otlpHTTP: head.headers["content-type"] = "application/x-protobuf"
    case .otlpGRPC:
      head.headers["content-type"] = "application/grpc"
      head.acceptsTrailers = true
      // The prefix of a gRPC message: not compressed, and its length.
      body.writeMultipleIntegers(UInt8(0), UInt32(message.count))
    }
    body.writeBytes(message)
    head.contentLength = body.readableBytes
    return [.head(head, ends: false), .body(body, ends: true)]
  }
}
