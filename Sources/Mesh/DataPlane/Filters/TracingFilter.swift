import ProconsulTelemetry

/// Starts a span for the request, and propagates it in both the W3C and the B3 format: a service passes on the one it knows.
struct TracingFilter: HTTPFilter {
  let worker: Worker

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    guard let sampleRatio = worker.spanExporter?.sampleRatio else { return .next }
    let trace = TraceContext(sampleRatio: sampleRatio, &worker.random) { request.headers[$0.description] }
    context.info.trace = trace
    let sampled = trace.isSampled ? "1" : "0"
    request.headers["traceparent"] = trace.traceParent
    request.headers["x-b3-traceid"] = trace.traceID
    request.headers["x-b3-spanid"] = trace.spanID
    request.headers["x-b3-parentspanid"] = trace.parentID
    request.headers["x-b3-sampled"] = sampled
    if request.headers["b3"] != nil { request.headers["b3"] = "\(trace.traceID)-\(trace.spanID)-\(sampled)" }
    return .next
  }
}
