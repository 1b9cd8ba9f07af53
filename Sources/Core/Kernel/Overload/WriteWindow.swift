/// How many writes may wait for consensus: as many as it finishes within `delayMax` (Little's law). A pure core; times are in
/// nanoseconds.
struct WriteWindow {
  /// The lower end fills a batch of the log, so refusing more would not speed up the rest.
  static let sizes = 256...65_536

  let delayMax: UInt64
  private(set) var size = sizes.upperBound
  private var pending = 0

  init(delayMax: UInt64) { self.delayMax = delayMax }

  /// - Returns: the write's place in the queue; nil if it is refused.
  mutating func admit() -> Int? {
    guard pending < size else { return nil }
    pending += 1
    return pending
  }

  mutating func finished(place: Int, after time: UInt64) {
    pending -= 1
    let fitting = Int(min(Double(place) * Double(delayMax) / Double(max(time, 1)), Double(Self.sizes.upperBound)))
    // A past stall says nothing about the next burst.
    size = pending == 0 ? Self.sizes.upperBound : max(fitting, time > delayMax ? Self.sizes.lowerBound : size)
  }
}
