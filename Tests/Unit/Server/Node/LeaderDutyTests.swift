import Model
import NIOCore
import NIOEmbedded
import ProconsulAuthorization
import ProconsulRaft
import ProconsulStore
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulTestSupport

/// What a new leader has to write is written, in order, whatever happens meanwhile.
@Suite struct LeaderDutyTests {
  private static func key(_ name: String) -> Command {
    var entry = KVEntry()
    entry.key = name
    return .kvs(KVSRequest(op: .set, entry: entry))
  }

  @Test func aCommandDoesNotOvertakeThoseThatWaitedForRaft() {
    let proposals = LeaderProposals(logger: LogLines().logger)
    let logged = Mutex<[Command]>([])
    proposals.propose(Self.key("first"))
    proposals.propose(Self.key("second"))
    proposals.start { command, _ in
      logged.withLock { $0.append(command) }
      // As the thread of a new leader does while another one is still starting the server.
      if command == Self.key("first") { proposals.propose(Self.key("third")) }
    }
    proposals.propose(Self.key("fourth"))
    #expect(logged.withLock { $0 } == ["first", "second", "third", "fourth"].map(Self.key))
  }

  @Test(arguments: [true, false]) func theInitialTokenIsMadeAlthoughItsPolicyWasLost(staysLeader: Bool) {
    let loop = EmbeddedEventLoop()
    let store = StateStore()
    let count = Mutex<UInt64>(0)
    let proposals = LeaderProposals(logger: LogLines().logger)
    proposals.start { command, completion in
      let index = count.withLock { count in
        count += 1
        return count
      }
      guard index > BuiltinPolicies.all.count else { return completion(.failure(.leadershipTransferInProgress)) }
      completion(.success(Applied(index: index, result: store.apply(index: index, command))))
    }
    var settings = AccessControlSettings(nodeName: "s1")
    settings.initialManagement = Secret("root")
    let tasks = ACLLeaderTasks(settings, store: store, loop: loop, proposals: proposals)
    tasks.startLeading()
    #expect(store.current.aclTokenRow(secret: Secret("root")) == nil)
    if !staysLeader { tasks.stopLeading() }
    loop.advanceTime(by: .seconds(1))
    #expect((store.current.aclTokenRow(secret: Secret("root")) != nil) == staysLeader)
    tasks.stopLeading()
  }
}
