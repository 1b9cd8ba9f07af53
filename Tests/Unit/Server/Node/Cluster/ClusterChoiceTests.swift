import Testing

@testable import ProconsulRaft
@testable import ProconsulServer

@Suite("Which servers an agent works with")
struct ClusterChoiceTests {
  /// A server's name is its cluster's letter and a number. `-` after it: failed, `x`: left, `?`: pending, `^`: recovered
  /// from cluster `a`. The letter `n` stands for a server that names no cluster.
  private static func servers(_ text: String) -> [ServerMember] {
    text.split(separator: " ").compactMap { word in
      var tags: [String: String?] = word.hasPrefix("n") ? [:] : ["cluster": String(word.prefix(1))]
      if word.hasSuffix("?") { tags["cluster_pending"] = "1" }
      if word.hasSuffix("^") { tags["cluster_from"] = "a" }
      var server = ServerMember(.server(String(word.prefix(2)), "10.0.0.1", tags: tags))
      if word.hasSuffix("-") { server?.status = .failed }
      if word.hasSuffix("x") { server?.status = .left }
      return server
    }
  }

  /// Each step has a time in seconds, the servers in gossip, and those that a client agent then uses.
  @Test(
    arguments: [
      [(0, "b1", "b1"), (0, "a1 b1", "a1"), (0, "a1 b1 b2 n1", "b1 b2 n1")],
      [(0, "b1", "b1"), (5, "a1 a2 b1", "b1")],
      [(0, "a1", "a1"), (5, "a1 b1", "a1"), (15, "a1- b1", "b1"), (20, "a1 b1", "b1")],
      [(0, "a1", "a1"), (5, "a1-", "a1"), (500, "a1- b1?", "a1"), (503, "a1- b1", "b1")],
      [(0, "a1", "a1"), (5, "a1 b1", "a1"), (500, "a1- b1", "a1"), (600, "a1x b1", "b1")],
      [(0, "a1", "a1"), (5, "a1 b1^", "a1"), (500, "a1- b1^", "b1")],
      [(0, "a1 a2 a3", "a1 a2 a3"), (5, "a1 a2 b3^", "a1 a2"), (9, "a1 a2- b3^", "b3"), (12, "a1 a2 b3^", "b3")],
      [(0, "a1 b1^", "b1")],
    ] as [[(Int, String, String)]])
  func aClientStaysWithItsClusterUntilThatIsReplaced(_ steps: [(Int, String, String)]) {
    var choice = ClusterChoice()
    for (time, pool, expected) in steps {
      let ours = choice.split(Self.servers(pool), own: nil, now: .seconds(time)).ours
      #expect(ours.map(\.name).joined(separator: " ") == expected, "\(pool)")
    }
  }

  /// The agent's former cluster, the servers in the order in which it hears of them, and those that it then uses.
  @Test(
    arguments: [
      ("b", "a1 a2 b3^", "b3"), ("b", "b3^ a1 a2", "b3"), ("b", "a1 a2 b1", "b1"), ("a", "b3^ a1 a2", "a1 a2"),
      ("a", "a1 b3^", "b3"), ("c", "b1 a1 a2", "a1 a2"), ("b", "b1- a1", "a1"),
    ])
  func aRestartedClientReturnsToItsClusterUnlessThatWasReplaced(former: String, pool: String, expected: String) {
    var choice = ClusterChoice(former: former)
    let servers = Self.servers(pool)
    let choices = servers.indices.map { choice.split(Array(servers[...$0]), own: nil, now: .zero).ours }
    #expect(choices.last?.map(\.name).joined(separator: " ") == expected)
  }

  @Test func aServerWorksWithItsOwnClusterAndWhileItIsPendingWithNobody() {
    var choice = ClusterChoice()
    var claim = ClusterClaim(nil)
    claim.id = "b"
    let servers = Self.servers("a1 a2 b1 b2 n1")
    #expect(choice.split(servers, own: ("id-b1", claim), now: .zero).ours.map(\.name) == ["b1", "b2", "n1"])
    claim.isPending = true
    #expect(choice.split(servers, own: ("id-b1", claim), now: .zero).ours.map(\.name) == ["b1"])
  }

  @Test(
    arguments: [
      (["", ""], "6b3c00000000009"), (["", "6b3c00000000001"], "6b3c00000000001"), (["", nil], nil), ([""], nil),
    ] as [([String?], String?)])
  func aLeaderProposesAnIdentityOnceAllServersWouldLearnIt(_ claims: [String?], expected: String?) throws {
    let servers = claims.enumerated().compactMap { ServerMember(.server("s\($0)", "10.0.0.1", tags: ["cluster": $1])) }
    let configuration = RaftConfiguration(servers: (0...1).map { RaftServer(id: "id-s\($0)", address: "s\($0):1") })
    let new = try #require(HistoryIdentity("6b3c00000000009"))
    #expect(HistoryIdentity.proposal(for: configuration, among: servers, new: new)?.id == expected)
  }
}
