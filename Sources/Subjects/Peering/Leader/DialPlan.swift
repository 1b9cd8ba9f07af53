import Basics
import ProconsulGRPC
import ProconsulStore

/// Which address a dialer tries next, and when.
struct DialPlan {
  /// Between the addresses of one round. Only one of them is the leader's.
  private static let step = Duration.milliseconds(20)
  private static let outage = Backoff(from: .milliseconds(100), upTo: .seconds(8))
  /// For answers that only an operator can change.
  private static let refusal = Backoff(from: .seconds(1), upTo: .seconds(60))
  /// A gateway picks any server, so a round has at least this many attempts.
  private static let roundMin = 5

  private var position = 0
  private var failures = 0
  private var rounds = 0

  /// The local gateways if streams pass through them, and then the peer's own addresses.
  static func addresses(of peering: Peering, in state: StateSnapshot) -> [String] {
    state.gatewaysToPeers + peering.dialedAddresses
  }

  func address(among addresses: [String]) -> String? {
    addresses.isEmpty ? nil : addresses[position % addresses.count]
  }

  /// - Returns: the pause before the next attempt.
  mutating func failed(_ status: GRPCStatus, addresses: Int) -> Duration {
    failures += 1
    // A follower has answered, so this way works. Behind a gateway or a load balancer it may lead to the leader next time.
    if status.code != .failedPrecondition || failures.isMultiple(of: 2) { position += 1 }
    let isRefusal = [.permissionDenied, .invalidArgument, .aborted, .resourceExhausted].contains(status.code)
    guard isRefusal || failures >= max(2 * addresses, Self.roundMin) else { return Self.step }
    failures = 0
    rounds += 1
    return (isRefusal ? Self.refusal : Self.outage).delay(after: rounds)
  }

  /// Forgets the failures, but not the position.
  mutating func reset() {
    failures = 0
    rounds = 0
  }
}
