/// Decides when a client agent calls the leader itself, instead of a server that would only forward. A pure core.
///
/// Only busy clients do: each costs the leader a connection, and a datacenter has thousands that write once a minute. The leader
/// must have confirmed its role to this client in the last round, which also shows that the client can reach it.
struct LeaderShortcut: Sendable {
  enum Step: Sendable, Equatable {
    /// Ask the client's server who the leader is.
    case findLeader
    /// Ask this server whether it is the leader.
    case confirm(String)
  }

  /// The calls for the leader that make a client busy, per second.
  static let busyRate = 20.0

  private(set) var leader: String?
  private var calls = 0
  private var isAsking = false

  /// Counts a call for the leader.
  ///
  /// - Returns: the leader, if the call goes straight to it.
  mutating func takeCall() -> String? {
    calls += 1
    return leader
  }

  /// - Parameter elapsed: the length of the round that ends.
  mutating func beginRound(after elapsed: Duration) -> Step? {
    let isBusy = Double(calls) >= Self.busyRate * (elapsed / .seconds(1))
    calls = 0
    if !isBusy { leader = nil }
    guard isBusy, !isAsking else { return nil }
    isAsking = true
    return leader.map { .confirm($0) } ?? .findLeader
  }

  /// Takes the answer to `findLeader`; nil if there was none.
  mutating func named(_ address: String?, among servers: [String]) -> Step? {
    if let address, servers.contains(address) { return .confirm(address) }
    isAsking = false
    return nil
  }

  /// Takes the answer to `confirm`. A server that did not answer counts as a follower.
  mutating func confirmed(_ address: String, isLeader: Bool) {
    isAsking = false
    leader = isLeader ? address : nil
  }

  /// A call to this server has failed.
  mutating func failed(_ address: String) {
    if leader == address { leader = nil }
  }
}
