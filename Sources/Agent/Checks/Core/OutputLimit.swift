/// Keeps the last bytes of an output of any length.
struct TailBuffer: Sendable {
  let limit: Int
  /// Number of bytes appended.
  private(set) var total = 0
  private var ring: [UInt8] = []
  /// Index of the oldest byte, once the ring is full.
  private var start = 0

  /// - Parameter limit: in bytes; at least 1.
  init(limit: Int) { self.limit = max(1, limit) }

  mutating func append(_ bytes: some Collection<UInt8>) {
    total = total &+ bytes.count
    let tail = bytes.suffix(limit)
    let room = limit - ring.count
    ring.append(contentsOf: tail.prefix(room))
    for byte in tail.dropFirst(room) {
      ring[start] = byte
      start = start + 1 == limit ? 0 : start + 1
    }
  }

  /// The stored bytes, oldest first.
  var bytes: [UInt8] { start == 0 ? ring : Array(ring[start...] + ring[..<start]) }

  /// The stored text, with invalid UTF-8 replaced.
  var text: String { String(decoding: bytes, as: UTF8.self) }

  /// The stored text, preceded by a note if output was dropped.
  var textWithLoss: String {
    total > limit ? "Captured \(limit) of \(total) bytes\n...\n\(text)" : text
  }
}

/// The first `limit` bytes of an output set by the application.
func truncatedReport(_ output: String, limit: Int) -> String {
  let bytes = output.utf8
  guard bytes.count > limit else { return output }
  return String(decoding: bytes.prefix(limit), as: UTF8.self) + " ... (captured \(limit) of \(bytes.count) bytes)"
}
