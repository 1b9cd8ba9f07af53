import NIOCore

/// Spreads the probes that would open a connection. A pure core.
///
/// A handshake costs as much as dozens of probes. When a server fails, thousands of clients turn to the others, and their
/// handshakes would delay the few that have something to write.
struct FirstProbes: Sendable {
  /// The handshakes per second that the probes of all clients cost a server.
  private static let rateMax = 50
  /// Gossip notices a failed server in about this time.
  private static let delayMax = TimeAmount.seconds(20)

  /// By the address of a server without a connection.
  private var dueAt: [String: NIODeadline] = [:]

  /// Of the servers in use that have no connection, those that are not probed in this round.
  ///
  /// - Parameter interval: the time until the next round. A delay below it is not worth a round.
  mutating func postponed(
    among unconnected: Set<String>, clientsPerServer: Int, interval: TimeAmount, now: NIODeadline,
    using random: inout some RandomNumberGenerator
  ) -> Set<String> {
    let spread = min(TimeAmount.milliseconds(Int64(clientsPerServer * 1000 / Self.rateMax)), Self.delayMax)
    dueAt = dueAt.filter { unconnected.contains($0.key) }
    for address in unconnected where dueAt[address] == nil {
      dueAt[address] = now + .nanoseconds(.random(in: 0...spread.nanoseconds, using: &random))
    }
    return unconnected.filter { dueAt[$0, default: now] >= now + interval }
  }
}
