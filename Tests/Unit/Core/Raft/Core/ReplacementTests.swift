import Basics
import Testing

@testable import ProconsulRaft

struct ReplacementTests {
  /// Lets time pass while the servers answer, and takes the snapshots that the leader asks for.
  ///
  /// - Returns: the requests to `c` other than heartbeats.
  private func run(_ harness: inout CoreHarness, _ first: [RaftEffect], silent: ServerID? = nil) -> [OutgoingRequest] {
    var effects = first + harness.makeDurable()
    var sent: [OutgoingRequest] = []
    let end = harness.now + Duration.seconds(2).clampedNanoseconds
    while harness.now < end {
      var next: [RaftEffect] = []
      if effects.contains(where: { if case .snapshotNeeded = $0 { true } else { false } }) {
        next += harness.step(
          .snapshotTaken(index: harness.core.commitIndex, term: harness.core.term, compactThrough: 0))
      }
      for request in effects.requests where request.to.id != silent {
        next += harness.accept(request)
        if case .heartbeat = request.body { continue }
        if request.to.id == "c" { sent.append(request) }
      }
      effects = next.isEmpty ? harness.timeOut() : next
    }
    return sent
  }

  @Test func `The follower gets a snapshot that is ahead of its log, and no entries before it`() {
    var harness = CoreHarness()
    harness.lead()
    let last = harness.core.log.lastIndex
    let effects = harness.step(.replaceState(of: "c"))
    let sent = run(&harness, effects)
    #expect(sent.first?.context == .snapshot(term: harness.core.term, index: last + 1))
    #expect(sent.count { if case .snapshot = $0.body { true } else { false } } == 1)
    #expect(harness.core.leadership?.progress.allSatisfy { $0.matchIndex == last + 1 } == true)
  }

  @Test func `The leader gives up if its quorum depends on that follower`() {
    var harness = CoreHarness()
    harness.lead()
    let effects = harness.step(.replaceState(of: "c"))
    let sent = run(&harness, effects, silent: "b")
    #expect(!sent.contains { if case .snapshot = $0.body { true } else { false } })
    #expect(harness.core.isLeader && harness.core.commitIndex == harness.core.log.lastIndex)
  }
}
