import Basics
import ProconsulCodec

/// One step of a traced request.
package struct TraceSpan: Sendable {
  /// With the numbers of OpenTelemetry's trace.proto.
  package enum Kind: UInt64, Sendable {
    case `internal` = 1
    case server, client
  }

  package let context: TraceContext
  let name: String
  let kind: Kind
  /// Nanoseconds since 1970.
  let start: Int64
  package var end: Int64
  package var hasFailed = false
  package var tags: [(key: String, value: String)] = []

  package init(_ name: String, _ kind: Kind, _ context: TraceContext, start: Int64 = WallClock.nanoseconds) {
    self.name = name
    self.kind = kind
    self.context = context
    self.start = start
    end = start
  }
}

extension [TraceSpan] {
  /// JSON for version 2 of Zipkin's API.
  package func zipkin(from origin: TelemetryOrigin) -> [UInt8] {
    let spans = map { span -> Dynamic in
      var members = DynamicObject([
        ("traceId", .string(span.context.traceID)), ("id", .string(span.context.spanID)),
        ("name", .string(span.name)), ("localEndpoint", ["serviceName": .string(origin.service)]),
      ])
      if span.kind != .internal { members["kind"] = span.kind == .server ? "SERVER" : "CLIENT" }
      members["timestamp"] = .int(span.start / 1000)
      members["duration"] = .int(Swift.max((span.end - span.start) / 1000, 1))
      members["parentId"] = span.context.parentID.map { .string($0) }
      members["tags"] = .object(DynamicObject((origin.attributes + span.tags).map { ($0.key, .string($0.value)) }))
      return .object(members)
    }
    return [UInt8](Dynamic.array(spans).json.utf8)
  }

  /// An `ExportTraceServiceRequest`.
  package func otlp(from origin: TelemetryOrigin) -> [UInt8] {
    origin.otlpRequest(self) { out, span in
      out.id(1, span.context.longTraceID)
      out.id(2, span.context.spanID)
      if let parent = span.context.parentID { out.id(4, parent) }
      out.string(5, span.name)
      out.varint(6, span.kind.rawValue)
      out.fixed64(7, UInt64(clamping: span.start))
      out.fixed64(8, UInt64(clamping: span.end))
      for (key, value) in span.tags { out.attribute(9, key, value) }
      if span.hasFailed { out.message(15) { status in status.varint(3, 2) } }
    }
  }
}

extension ProtobufWriter {
  fileprivate mutating func id(_ number: UInt32, _ text: String) {
    let digits = text.utf8.compactMap(Hexadecimal.value)
    encoded(number, stride(from: 1, to: digits.count, by: 2).map { digits[$0 - 1] << 4 | digits[$0] })
  }
}
