import Basics

/// The place of a request in a trace. Ids are hexadecimal.
struct TraceContext: Equatable {
  private(set) var traceID: String
  let spanID: String
  private(set) var parentID: String?
  private(set) var isSampled: Bool

  /// A new span below the one that the headers name (W3C Trace Context, or B3 in either form), or the first of a trace.
  init(continuing headers: Headers, sampleRatio: Double, _ random: inout SeededRandom) {
    func id() -> String { withUnsafeBytes(of: random.next() | 1) { Hexadecimal.text($0) } }
    func isID(_ text: String, _ lengths: Int...) -> Bool {
      lengths.contains(text.utf8.count) && text.allBytes { Hexadecimal.value($0) != nil } && !text.allBytes { $0 == 48 }
    }
    (traceID, spanID) = (id() + id(), id())
    isSampled = Double.random(in: 0..<1, using: &random) < sampleRatio
    let w3c = headers["traceparent"]?.elements(separatedBy: "-") ?? []
    if w3c.count >= 4, isID(w3c[1], 32), isID(w3c[2], 16), let flags = UInt8(w3c[3], radix: 16) {
      (traceID, parentID, isSampled) = (w3c[1], w3c[2], flags & 1 == 1)
      return
    }
    let b3 =
      headers["b3"]?.elements(separatedBy: "-")
      ?? ["x-b3-traceid", "x-b3-spanid", "x-b3-sampled"].compactMap { headers[$0] }
    if b3.count >= 2, isID(b3[0], 16, 32), isID(b3[1], 16) { (traceID, parentID) = (b3[0], b3[1]) }
    if let decision = b3.count == 1 ? b3.first : b3.dropFirst(2).first {
      isSampled = decision != "0" && decision != "false"
    }
  }

  /// With 128 bits.
  var longTraceID: String { String(repeating: "0", count: 32 - traceID.utf8.count) + traceID }

  /// In both formats: the service passes on the one that it knows.
  func write(to headers: inout Headers) {
    let decision = isSampled ? "1" : "0"
    headers["traceparent"] = "00-\(longTraceID)-\(spanID)-0\(decision)"
    headers["x-b3-traceid"] = traceID
    headers["x-b3-spanid"] = spanID
    headers["x-b3-parentspanid"] = parentID
    headers["x-b3-sampled"] = decision
    if headers["b3"] != nil { headers["b3"] = "\(traceID)-\(spanID)-\(decision)" }
  }
}
