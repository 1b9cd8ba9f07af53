import Basics
import ProconsulTelemetry

extension TraceContext {
  init(continuing headers: Headers, sampleRatio: Double, _ random: inout SeededRandom) {
    self.init(sampleRatio: sampleRatio, &random) { headers[$0.description] }
  }

  /// In both formats: the service passes on the one that it knows.
  func write(to headers: inout Headers) {
    let decision = isSampled ? "1" : "0"
    headers["traceparent"] = traceParent
    headers["x-b3-traceid"] = traceID
    headers["x-b3-spanid"] = spanID
    headers["x-b3-parentspanid"] = parentID
    headers["x-b3-sampled"] = decision
    if headers["b3"] != nil { headers["b3"] = "\(traceID)-\(spanID)-\(decision)" }
  }
}
