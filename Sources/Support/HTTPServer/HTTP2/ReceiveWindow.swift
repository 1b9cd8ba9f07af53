/// Decides when to let a client send more, on a stream or on a connection (RFC 9113 section 5.2).
struct ReceiveWindow {
  private let target: Int
  /// Bytes that the client may still send.
  var size = HTTP2Limits.initialWindow
  /// Whether an increment has not reached the socket yet, and so may be missing from `size`.
  var isUpdating = false

  init(target: Int) { self.target = target }

  /// The increment to send now, if any.
  mutating func refill() -> Int? {
    guard !isUpdating, size < target / 2 else { return nil }
    let increment = target - size
    size = target
    isUpdating = true
    return increment
  }
}
