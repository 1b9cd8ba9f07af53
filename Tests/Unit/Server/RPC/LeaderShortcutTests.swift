import Testing

@testable import ProconsulRPC

struct LeaderShortcutTests {
  private func round(_ shortcut: inout LeaderShortcut, calls: Int = 40) -> LeaderShortcut.Step? {
    for _ in 0..<calls { _ = shortcut.takeCall() }
    return shortcut.beginRound(after: .seconds(2))
  }

  private func established() -> LeaderShortcut {
    var shortcut = LeaderShortcut()
    #expect(round(&shortcut) == .findLeader)
    #expect(shortcut.named("b", among: ["a", "b"]) == .confirm("b"))
    #expect(shortcut.takeCall() == nil, "a name alone does not show that the leader is reachable")
    shortcut.confirmed("b", isLeader: true)
    #expect(shortcut.takeCall() == "b")
    return shortcut
  }

  @Test func `A quiet client never looks for the leader`() {
    var shortcut = LeaderShortcut()
    for _ in 1...5 { #expect(round(&shortcut, calls: 39) == nil) }
  }

  @Test func `A client that falls quiet returns to its own server`() {
    var shortcut = established()
    #expect(round(&shortcut, calls: 0) == nil)
    #expect(shortcut.takeCall() == nil)
  }

  @Test func `The leader confirms its role in every round, one question at a time`() {
    var shortcut = established()
    #expect(round(&shortcut) == .confirm("b"))
    #expect(round(&shortcut) == nil)
    shortcut.confirmed("b", isLeader: false)
    #expect(shortcut.takeCall() == nil)
    #expect(round(&shortcut) == .findLeader)
  }

  @Test(arguments: [("a", "b"), ("b", nil)] as [(String, String?)])
  func `Only a failure at the leader ends the shortcut`(failed: String, next: String?) {
    var shortcut = established()
    shortcut.failed(failed)
    #expect(shortcut.takeCall() == next)
  }

  @Test(arguments: [nil, "", "unknown"])
  func `Without a leader among the known servers, the next round asks again`(named: String?) {
    var shortcut = LeaderShortcut()
    _ = round(&shortcut)
    #expect(shortcut.named(named, among: ["a", "b"]) == nil)
    #expect(round(&shortcut) == .findLeader)
  }
}
