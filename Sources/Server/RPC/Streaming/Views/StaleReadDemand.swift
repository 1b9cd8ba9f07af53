import NIOCore

/// Decides which stale reads a client agent answers from streams. A pure core.
///
/// Only a busy agent does, and only for what it is asked repeatedly. A stream costs a server memory for each agent, service and
/// token, and a datacenter has thousands of agents that ask now and then.
struct StaleReadDemand: Sendable {
  /// The stale reads per second that make an agent busy.
  static let busyRate = 100
  /// Within this time a query has to recur.
  static let repeatTime = TimeAmount.seconds(10)
  private static let askedMax = 16_384

  private var secondEnd = NIODeadline.distantPast
  private var reads = 0
  private var isBusy = false
  /// The hashes of the queries that were asked once.
  private var asked: Set<Int> = []
  private var askedUntil = NIODeadline.distantPast

  /// Counts a read.
  ///
  /// - Returns: whether the agent was busy in the second before.
  mutating func count(now: NIODeadline) -> Bool {
    if now >= secondEnd {
      isBusy = reads >= Self.busyRate && now < secondEnd + .seconds(1)
      reads = 0
      secondEnd = now + .seconds(1)
      if now >= askedUntil {
        asked = []
        askedUntil = now + Self.repeatTime
      }
    }
    reads += 1
    return isBusy
  }

  /// Whether a query without a stream has recurred, and should get one.
  mutating func recurs(_ hash: Int) -> Bool {
    if asked.remove(hash) != nil { return true }
    if asked.count < Self.askedMax { asked.insert(hash) }
    return false
  }
}
