/// Decides whose reads an event loop refuses when it cannot keep up. A pure core; times are in nanoseconds.
///
/// A round lasts from a request until the loop gets to its timers, so it grows with the work that is queued. After several late
/// rounds in a row, a round admits `delayMax` of work from everybody, and then only from callers below the average. One slow
/// request or a paused process therefore refuses nobody, and a caller that floods the loop takes nothing from the others.
struct FairShare {
  private static let lateRoundsTolerated = 3

  let delayMax: UInt64
  private var lateRounds = 0
  private var spent: [Int: UInt64] = [:]
  private var total: UInt64 = 0
  /// Work admitted after the round's budget was used up.
  private var beyond: UInt64 = 0

  init(delayMax: UInt64) { self.delayMax = delayMax }

  /// Whether work has to be charged to its callers.
  var isOverloaded: Bool { lateRounds >= Self.lateRoundsTolerated }

  func admits(_ caller: Int) -> Bool {
    guard total > delayMax else { return true }
    // Many small callers can overload the loop, too.
    return beyond < delayMax && spent[caller, default: 0] < total / UInt64(spent.count)
  }

  mutating func charge(_ caller: Int, _ time: UInt64) {
    spent[caller, default: 0] &+= time
    if total > delayMax { beyond &+= time }
    total &+= time
  }

  mutating func roundEnded(lateBy delay: UInt64) {
    lateRounds = max(delay, total) > delayMax ? min(lateRounds + 1, Self.lateRoundsTolerated) : 0
    spent.removeAll()
    total = 0
    beyond = 0
  }
}
