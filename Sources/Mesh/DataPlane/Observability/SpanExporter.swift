import Basics
import Model
import NIOCore
import ProconsulProxySpec
import ProconsulTelemetry

/// Batches a worker's spans and sends them to the collector as internal requests.
final class SpanExporter {
  private static let batchSizeMax = 256
  private static let responseSizeMax = 64 << 10

  private(set) var queue = SpanQueue()
  private var settings: ProxyTracing
  private var service: String
  private var router: Router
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

  /// Follows a new configuration, and keeps the batches that wait for the same collector.
  ///
  /// - Returns: nil if tracing is off.
  func updated(to snapshot: ProxySnapshot) -> SpanExporter? {
    guard let next = SpanExporter(snapshot, worker: worker) else { return nil }
    if next.settings.url != settings.url || next.settings.format != settings.format { queue.dropWaiting() }
    settings = next.settings
    service = next.service
    router = next.router
    return self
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
    if spans.count >= Self.batchSizeMax { flush() }
  }

  /// Makes a batch of the spans so far, and sends the batches that are due.
  func flush() {
    if !spans.isEmpty {
      let batch = exchange(&spans, with: [])
      queue.add(SpanQueue.Batch(body: encode(batch), spans: batch.count, madeAt: worker.loop.now))
    }
    sendDueBatches()
  }

  private func sendDueBatches() {
    while let batch = queue.next(at: worker.loop.now) {
      var response = Response()
      let parts = [Part.head(makeHead(for: batch.body), ends: false), .body(batch.body, ends: true)]
      let isSent = InternalRequest.send(parts, through: router, worker: worker, receive: { response.add($0) }) {
        [self] info in
        // The last part of the response arrives after this call.
        worker.isolatedLoop.execute { [self] in
          finish(batch, outcome(of: info, response))
          sendDueBatches()
        }
      }
      if !isSent { finish(batch, .retryable(reason: "too many mirrored requests are in flight")) }
    }
  }

  private func finish(_ batch: SpanQueue.Batch, _ outcome: ExportOutcome) {
    queue.finish(batch, outcome, at: worker.loop.now, jitter: .random(in: 0...1, using: &worker.random))
    switch outcome {
    case .accepted(0, _): break
    case .accepted(_, let reason), .retryable(let reason, _), .refused(let reason):
      worker.logThrottled("the trace collector did not accept spans", ["reason": reason])
    }
  }

  /// What follows the head.
  private struct Response {
    var body: [UInt8] = []
    var trailers: Headers?

    mutating func add(_ part: Part) {
      if case .body(let bytes, _) = part, body.count < responseSizeMax { body += bytes.readableBytesView }
      if case .trailers(let fields) = part { trailers = fields }
    }
  }

  private func outcome(of info: StreamInfo, _ response: Response) -> ExportOutcome {
    let isGRPC = settings.format == .otlpGRPC
    // Over HTTP, the status stands even if the body does not arrive.
    guard let head = info.response, info.failure == nil || !isGRPC else {
      return .retryable(reason: info.failure?.rawValue ?? "no response")
    }
    guard isGRPC, head.status == 200 else {
      return ExportOutcome(
        httpStatus: head.status, retryAfter: head.headers["retry-after"], body: response.body,
        now: worker.environment.unixSeconds)
    }
    let fields = response.trailers ?? head.headers
    guard let code = fields["grpc-status"].flatMap({ Int($0) }) else { return .refused(reason: "no gRPC status") }
    return ExportOutcome(
      grpcStatus: code, message: fields["grpc-message"] ?? "", details: fields["grpc-status-details-bin"],
      response: Array(response.body.dropFirst(5)))
  }

  private func encode(_ batch: [TraceSpan]) -> ByteBuffer {
    let origin = TelemetryOrigin(service: service)
    let message = settings.format == .zipkin ? batch.zipkin(from: origin) : batch.otlp(from: origin)
    var body = ByteBuffer()
    // The prefix of a gRPC message: not compressed, and its length.
    if settings.format == .otlpGRPC { body.writeMultipleIntegers(UInt8(0), UInt32(message.count)) }
    body.writeBytes(message)
    return body
  }

  private func makeHead(for body: ByteBuffer) -> Head {
    let head = Head("POST", settings.path, authority: settings.collector?.authority ?? "")
    var configured = HTTPHeaderModifiers()
    configured.set = settings.headers
    HeaderMutations([configured], onProblem: worker.reportProblem).apply(to: head)
    switch settings.format {
    case .zipkin: head.headers["content-type"] = "application/json"
    case .otlpHTTP: head.headers["content-type"] = "application/x-protobuf"
    case .otlpGRPC:
      head.headers["content-type"] = "application/grpc"
      head.acceptsTrailers = true
    }
    head.contentLength = body.readableBytes
    return head
  }
}
