import Model
import NIOCore
import NIOEmbedded
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulTestSupport

@Suite struct TombstoneReaperTests {
  private final class Leader: Sendable {
    let store = StateStore()
    let reapIndexes = Mutex<[UInt64]>([])
  }

  private let leader = Leader()
  private let loop = EmbeddedEventLoop()
  private let reaper: TombstoneReaper

  init() {
    let logger = LogLines().logger
    let proposals = LeaderProposals(logger: logger)
    proposals.start { [leader] command, _ in
      leader.reapIndexes.withLock { $0.append(command.as(TombstoneRequest.self)?.reapIndex ?? 0) }
    }
    reaper = TombstoneReaper(
      LeaderContext(
        datacenter: "dc1", store: leader.store, proposals: proposals, secondary: nil, loop: loop, logger: logger,
        now: { [loop] in loop.now.uptimeNanoseconds }, holdsLease: { true }, components: Components()))
    reaper.startLeading()
  }

  private func apply(_ commands: Command...) {
    var batch = AppliedBatch()
    for command in commands {
      let index = leader.store.current.appliedIndex + 1
      batch.record(command, leader.store.apply(index: index, command), index: index)
    }
    reaper.applied(batch)
  }

  private func key(_ op: KVOp, _ name: String) -> Command {
    var entry = KVEntry()
    entry.key = name
    return .kvs(KVSRequest(op: op, entry: entry))
  }

  private func reaped(afterMinutes minutes: Int64) -> [UInt64] {
    loop.advanceTime(by: .minutes(minutes))
    return leader.reapIndexes.withLock { $0 }
  }

  @Test func aDeletionInTheMiddleOfABatchIsReapedAfterAQuarterOfAnHour() {
    apply(key(.set, "a"), key(.delete, "a"), key(.set, "b"))
    #expect(reaped(afterMinutes: 14) == [])
    #expect(reaped(afterMinutes: 2) == [2])
  }

  @Test func neitherWritesNorReapingLeadToMoreReaping() {
    apply(key(.set, "a"), key(.delete, "a"))
    #expect(reaped(afterMinutes: 16) == [2])
    var reap = TombstoneRequest()
    reap.op = "reap"
    reap.reapIndex = 2
    apply(.tombstone(reap))
    apply(key(.set, "b"))
    #expect(reaped(afterMinutes: 60) == [2])
  }

  @Test func aFormerLeaderReapsNothing() {
    apply(key(.set, "a"), key(.delete, "a"))
    reaper.stopLeading()
    #expect(reaped(afterMinutes: 60) == [])
  }
}
