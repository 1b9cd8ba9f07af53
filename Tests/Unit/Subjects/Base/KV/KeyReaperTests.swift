import Model
import NIOCore
import NIOEmbedded
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulSubjects
@testable import ProconsulTestSupport

@Suite struct KeyReaperTests {
  private final class Proposed: Sendable {
    let commands = Mutex<[(command: Command, completion: ProposalCompletion)]>([])
  }

  private let catalog = Catalog()
  private let proposed = Proposed()
  private let loop = EmbeddedEventLoop()
  private let reaper: KeyReaper

  init() {
    catalog.keep(RetentionRule())
    let logger = LogLines().logger
    let proposals = LeaderProposals(logger: logger)
    proposals.start { [proposed] command, completion in proposed.commands.withLock { $0.append((command, completion)) }
    }
    var context = LeaderContext(
      datacenter: "dc1", store: catalog.store, proposals: proposals, secondary: nil, loop: loop, logger: logger,
      now: { 0 }, holdsLease: { true }, components: Components())
    context.wallClock = { [loop] in Timestamp(unixNanoseconds: Int64(loop.now.uptimeNanoseconds)) }
    reaper = KeyReaper(context)
    reaper.startLeading()
  }

  private func set(_ key: String, expiringAt seconds: Int64) {
    var entry = KVEntry()
    entry.key = key
    entry.expirationTime = Timestamp(unixSeconds: seconds)
    catalog.apply(.kvs(KVSRequest(op: .set, entry: entry)))
    reaper.applied(AppliedBatch())
  }

  /// - Parameter meanwhile: runs after the deletions were proposed.
  private func keys(at seconds: UInt64, isFailing: Bool = false, meanwhile: () -> Void = {}) -> [String] {
    loop.advanceTime(to: .uptimeNanoseconds(seconds * 1_000_000_000))
    meanwhile()
    for (command, completion) in proposed.commands.withLock({ exchange(&$0, with: []) }) {
      completion(isFailing ? .failure(.leadershipLost) : .success(Applied(index: 0, result: catalog.apply(command))))
    }
    return Array(catalog.state.kvKeys(prefix: "", separator: "").value)
  }

  @Test func keysAreDeletedInTheOrderOfTheirTimes() {
    set("late", expiringAt: 300)
    set("early", expiringAt: 5)
    #expect(keys(at: 4) == ["early", "late"])
    #expect(keys(at: 5) == ["late"])
    #expect(keys(at: 299) == ["late"])
    #expect(keys(at: 300) == [])
    #expect(catalog.changes(after: 2).lines == ["3 -early ttl", "4 -late ttl"])
  }

  @Test func aKeyThatIsWrittenAgainStays() {
    set("renewed", expiringAt: 5)
    set("permanent", expiringAt: 5)
    catalog.kv(.set, "permanent")
    #expect(keys(at: 5) { set("renewed", expiringAt: 9) } == ["permanent", "renewed"])
    #expect(keys(at: 9) == ["permanent"])
  }

  @Test func aFailedDeletionIsRepeatedAndANewLeaderExtendsNothing() {
    set("a", expiringAt: 5)
    #expect(keys(at: 5, isFailing: true) == ["a"])
    #expect(keys(at: 6) == [])
    set("b", expiringAt: 10)
    reaper.stopLeading()
    #expect(keys(at: 20) == ["b"])
    reaper.startLeading()
    #expect(keys(at: 20) == [])
  }
}
