import ProconsulRaft
import Testing

@testable import ProconsulComparison
@testable import ProconsulServer

struct StateVoteTests {
  /// A letter for each server's hash of the keys; a capital for a server without a vote.
  @Test(arguments: [
    ("aaa", 2, "equal equal equal"), ("baa", 2, "differs equal equal"), ("aa", 2, "equal equal"),
    ("ab", 2, "disputed disputed"), ("abc", 2, "disputed disputed disputed"),
    ("aaabc", 3, "equal equal equal differs differs"), ("aab", 3, "disputed disputed disputed"),
    ("aaBBB", 2, "equal equal differs differs differs"), ("abB", 2, "disputed disputed disputed"),
  ])
  func `Only a majority of all voters decides who differs`(hashes: String, quorum: Int, expected: String) {
    let ballots = hashes.enumerated().map { number, letter in
      StateVote.Ballot(
        server: RaftServer(id: "\(number)", address: "", suffrage: letter.isUppercase ? .nonVoter : .voter),
        tables: ["KVS": UInt64(letter.lowercased().utf8.first ?? 0), "Session": 7])
    }
    let outcomes = ballots.map(StateVote(ballots, voters: 2 * quorum - 1).outcome)
    #expect(outcomes.map(\.status.rawValue).joined(separator: " ") == expected)
    #expect(outcomes.allSatisfy { $0.tables == ($0.status == .equal ? [] : ["KVS"]) })
  }

  /// The first server is suspended.
  @Test(arguments: [("baa", 3, true), ("bba", 3, false), ("bb", 3, false), ("aaa", 3, true), ("aa", 2, true)])
  func `A suspended server completes a majority only if all voters agree`(hashes: String, voters: Int, decides: Bool) {
    let ballots = hashes.utf8.enumerated().map { number, hash in
      StateVote.Ballot(
        server: RaftServer(id: "\(number)", address: ""), tables: ["KVS": UInt64(hash)], isSuspended: number == 0)
    }
    #expect(StateVote(ballots, voters: voters).hasMajority == decides)
  }
}
