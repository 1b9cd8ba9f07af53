import ProconsulSystem
import NIOCore

/// Spreads out the probes that would have to open a connection. It performs no I/O.
///
/// A handshake costs as much as dozens of probes. When a server fails, thousands of clients turn to the other servers,
/// and their handshakes would delay the few clients that have something to write.
struct FirstProbes: Sendable {
  /// The maximum number of handshakes per second that the probes of all clients together cause on a server.
  private static let rateMax = 50
  /// The longest delay of a probe. Gossip notices a failed server in about this time.
  private static let delayMax = TimeAmount.seconds(20)

  /// When each server without a connection is due for its probe, keyed by address.
  private var dueAt: [String: NIODeadline] = [:]

  /// The servers in use that have no connection and are not probed in this round.
  ///
  /// - Parameter interval: the time until the next round. A shorter delay is not worth postponing a probe by a round.
  mutating func postponed(
    among unconnected: Set<String>, clientsPerServer: Int, interval: TimeAmount, now: NIODeadline,
    using random: inout some RandomNumberGenerator
  ) -> Set<String> {
    let spread = min(TimeAmount.milliseconds(Int64(clientsPerServer * 1000 / Self.rateMax)), Self.delayMax)
    dueAt = dueAt.filter { unconnected.contains($0.key) }
    for address in unconnected where dueAt[address] == nil {
      dueAt[address] = now + .nanoseconds(.random(in: 0...spread.nanoseconds, using: &random))
    }
    checkInvariant(dueAt.count == unconnected.count, "exactly the servers without a connection have a due time")
    return unconnected.filter { dueAt[$0, default: now] >= now + interval }
  }
}
