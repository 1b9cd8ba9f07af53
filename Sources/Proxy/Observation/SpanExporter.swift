import Basics
import Model
import NIOCore
import ProxyConfiguration

/// Collects a worker's spans and sends them to the collector, as the proxy sends any request.
final class SpanExporter {
  private struct Span {
    let context: TraceContext
    let name: String
    let isInbound: Bool
    let hasFailed: Bool
    /// Nanoseconds since 1970.
    let start: Int64
    let end: Int64
    let tags: [(key: String, value: String)]
  }

  private static let batchMax = 256

  private let settings: ProxyTracing
  private let service: String
  private let routes: Routes
  private let worker: Worker
  private var spans: [Span] = []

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
    spans.append(
      Span(
        context: context, name: "\(request.method) \(passage.cluster?.settings.service ?? service)",
        isInbound: isInbound,
        hasFailed: passage.failure != nil || passage.status >= 500,
        start: now - (passage.end - passage.start).nanoseconds, end: now,
        tags: tags.compactMap { key, value in value.map { (key, $0) } }))
    if spans.count >= Self.batchMax { flush() }
  }

  func flush() {
    if spans.isEmpty { return }
    let head = Head("POST", settings.path, authority: settings.collector?.authority ?? "")
    var extra = HTTPHeaderModifiers()
    extra.set = settings.headers
    HeaderChanges([extra], problem: worker.problem).apply(to: head)
    let message = settings.format == .zipkin ? Array(zipkin.json.utf8) : otlp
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

  /// Version 2 of Zipkin's API.
  private var zipkin: Dynamic {
    .array(
      spans.map { span in
        var members = DynamicObject([
          ("traceId", .string(span.context.traceID)), ("id", .string(span.context.spanID)),
          ("name", .string(span.name)),
          ("kind", span.isInbound ? "SERVER" : "CLIENT"), ("localEndpoint", ["serviceName": .string(service)]),
        ])
        members["timestamp"] = .int(span.start / 1000)
        members["duration"] = .int(max((span.end - span.start) / 1000, 1))
        members["parentId"] = span.context.parentID.map { .string($0) }
        members["tags"] = .object(DynamicObject(span.tags.map { ($0.key, .string($0.value)) }))
        return .object(members)
      })
  }

  /// An `ExportTraceServiceRequest`, by the field numbers of OpenTelemetry's trace.proto.
  private var otlp: [UInt8] {
    var request = ProtobufWriter()
    request.message(1) { resourceSpans in
      resourceSpans.message(1) { resource in resource.attribute(1, "service.name", service) }
      resourceSpans.message(2) { scopeSpans in
        for span in spans {
          scopeSpans.message(2) { out in
            out.id(1, span.context.longTraceID)
            out.id(2, span.context.spanID)
            if let parent = span.context.parentID { out.id(4, parent) }
            out.string(5, span.name)
            out.varint(6, span.isInbound ? 2 : 3)
            out.fixed64(7, UInt64(clamping: span.start))
            out.fixed64(8, UInt64(clamping: span.end))
            for (key, value) in span.tags { out.attribute(9, key, value) }
            if span.hasFailed { out.message(15) { status in status.varint(3, 2) } }
          }
        }
      }
    }
    return request.bytes
  }
}

extension ProtobufWriter {
  fileprivate mutating func attribute(_ number: UInt32, _ key: String, _ value: String) {
    message(number) { pair in
      pair.string(1, key)
      pair.message(2) { $0.string(1, value) }
    }
  }

  fileprivate mutating func id(_ number: UInt32, _ text: String) {
    let digits = text.utf8.compactMap(Hexadecimal.value)
    encoded(number, stride(from: 1, to: digits.count, by: 2).map { digits[$0 - 1] << 4 | digits[$0] })
  }
}
