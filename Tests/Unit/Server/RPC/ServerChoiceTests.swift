import Testing

@testable import ProconsulRPC

struct ServerChoiceTests {
  private let all = ["a", "b", "c"]

  @Test(arguments: [
    (ServerChoice.Condition.withoutLeader, ServerChoice.Condition.current, true), (.silent, .current, true),
    (.silent, .withoutLeader, true), (.withoutLeader, .withoutLeader, false), (.withoutLeader, .silent, false),
    (.silent, .silent, false),
  ])
  func `Calls move only to a server in a better condition`(
    own: ServerChoice.Condition, other: ServerChoice.Condition, moves: Bool
  ) {
    var choice = ServerChoice()
    #expect(choice.beginRound(inUse: ["a"]) == [.probe("a")])
    #expect(choice.found(own, at: "a", candidates: all) == [.probe("b"), .probe("c")])
    #expect(choice.found(other, at: "b", candidates: all) == (moves ? [.leave("a", own, to: "b")] : []))
    #expect(choice.found(other, at: "c", candidates: all) == [])
  }

  @Test func `A current server is probed alone, and once at a time`() {
    var choice = ServerChoice()
    #expect(choice.beginRound(inUse: ["a"]) == [.probe("a")])
    #expect(choice.beginRound(inUse: ["a"]) == [])
    #expect(choice.found(.current, at: "a", candidates: all) == [])
  }

  @Test func `A server that recovers keeps its calls`() {
    var choice = ServerChoice()
    _ = choice.beginRound(inUse: ["a"])
    _ = choice.found(.withoutLeader, at: "a", candidates: all)
    _ = choice.beginRound(inUse: ["a"])
    _ = choice.found(.current, at: "a", candidates: all)
    #expect(choice.found(.current, at: "b", candidates: all) == [])
  }

  @Test func `Calls leave a server that gossip has given up`() {
    var choice = ServerChoice()
    _ = choice.beginRound(inUse: ["gone", "a"])
    _ = choice.found(.silent, at: "gone", candidates: ["a"])
    #expect(choice.found(.current, at: "a", candidates: ["a"]) == [.leave("gone", .silent, to: "a")])
  }
}
