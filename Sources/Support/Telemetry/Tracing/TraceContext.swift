package import Basics

/// The place of a request in a trace. Ids are hexadecimal.
package struct TraceContext: Sendable, Equatable {
  package private(set) var traceID: String
  package private(set) var spanID: String
  package private(set) var parentID: String?
  package private(set) var isSampled: Bool

  /// A new span below the one that the headers name (W3C Trace Context, or B3 in either form), or the first of a trace.
  package init(sampleRatio: Double, _ random: inout SeededRandom, header: (StaticString) -> String?) {
    func isID(_ text: String, _ lengths: Int...) -> Bool {
      lengths.contains(text.utf8.count) && text.utf8.allSatisfy { Hexadecimal.value($0) != nil }
        && text.utf8.contains { $0 != UInt8(ascii: "0") }
    }
    func parts(_ name: StaticString) -> [String]? {
      header(name)?.utf8.split(separator: UInt8(ascii: "-")).map { String(decoding: $0, as: UTF8.self) }
    }
    traceID = Self.id(random.next()) + Self.id(random.next())
    spanID = Self.id(random.next())
    isSampled = Double.random(in: 0..<1, using: &random) < sampleRatio
    let w3c = parts("traceparent") ?? []
    if w3c.count >= 4, isID(w3c[1], 32), isID(w3c[2], 16), let flags = UInt8(w3c[3], radix: 16) {
      traceID = w3c[1]
      parentID = w3c[2]
      isSampled = flags & 1 == 1
      return
    }
    let b3 = parts("b3") ?? ["x-b3-traceid", "x-b3-spanid", "x-b3-sampled"].compactMap(header)
    if b3.count >= 2, isID(b3[0], 16, 32), isID(b3[1], 16) {
      traceID = b3[0]
      parentID = b3[1]
    }
    if let decision = b3.count == 1 ? b3.first : b3.dropFirst(2).first {
      isSampled = decision != "0" && decision != "false"
    }
  }

  private static func id(_ random: UInt64) -> String { withUnsafeBytes(of: random | 1) { Hexadecimal.text($0) } }

  /// A new span below this one.
  func child() -> TraceContext {
    var child = self
    child.parentID = spanID
    child.spanID = Self.id(.random(in: 0 ... .max))
    return child
  }

  /// With 128 bits.
  package var longTraceID: String { String(repeating: "0", count: 32 - traceID.utf8.count) + traceID }

  /// The value of W3C's header.
  package var traceParent: String { "00-\(longTraceID)-\(spanID)-0\(isSampled ? 1 : 0)" }
}
