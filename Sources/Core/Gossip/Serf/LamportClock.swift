/// A logical clock that orders messages of different nodes (Lamport 1978).
struct LamportClock: Sendable, Equatable {
  /// The Lamport time of this node's next message. All messages seen so far have earlier ones.
  private(set) var time: UInt64 = 1

  /// Returns the time for a new message and advances the clock.
  mutating func tick() -> UInt64 {
    defer { time &+= 1 }
    return time
  }

  /// Advances the clock beyond a received time.
  mutating func witness(_ other: UInt64) {
    if other >= time, other < .max { time = other + 1 }
  }
}
