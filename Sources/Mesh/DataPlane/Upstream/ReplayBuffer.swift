/// The parts of a request so far, kept for the first connection, for retries and for the mirror.
struct ReplayBuffer {
  /// In bytes. Larger requests are neither retried nor mirrored.
  static let limit = 256 << 10
  /// The memory that a part holds beyond its body, roughly.
  private static let partOverhead = 1024

  /// Nil once they are discarded.
  private(set) var parts: [Part]? = []
  private var size = 0

  var isOverLimit: Bool { parts != nil && size > Self.limit }

  mutating func append(_ part: Part) {
    parts?.append(part)
    size += part.bodySize + Self.partOverhead
  }

  mutating func discard() { parts = nil }
}
