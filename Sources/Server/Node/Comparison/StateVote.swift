import ProconsulComparison
import ProconsulRaft

/// Decides which servers have a wrong state, from their hashes at one index. It performs no I/O.
struct StateVote {
  struct Ballot {
    var server: RaftServer
    var tables: [String: UInt64]
    var isSuspended = false
  }

  private let ballots: [Ballot]
  /// The hashes that a majority of all voters share, if any. The leader's hashes count no more than those of other
  /// servers.
  private let agreed: [String: UInt64]?

  /// - Parameter voters: the total number of voters, including those without a ballot.
  init(_ ballots: [Ballot], voters: Int) {
    self.ballots = ballots
    let cast = ballots.filter { $0.server.suffrage == .voter }
    // Suspended servers count only in a unanimous vote. A state that was found wrong must not outvote another state, or
    // be cleared by a copy of itself while the server with the other state is unreachable.
    let isUnanimous = cast.count == voters && cast.allSatisfy { $0.tables == cast.first?.tables }
    let votes = cast.filter { isUnanimous || !$0.isSuspended }.map(\.tables)
    agreed = votes.first { candidate in votes.count { $0 == candidate } > voters / 2 }
  }

  /// Whether servers may act on the outcome.
  var hasMajority: Bool { agreed != nil }

  func outcome(of ballot: Ballot) -> (status: StateComparison.Status, tables: [String]) {
    let others = agreed.map { [$0] } ?? ballots.map(\.tables)
    let tables = ballot.tables.filter { name, hash in others.contains { $0[name] != hash } }.keys.sorted()
    if tables.isEmpty { return (.equal, []) }
    return (hasMajority ? .differs : .disputed, tables)
  }
}
