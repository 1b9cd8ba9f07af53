import Model
import NIOCore
import NIOEmbedded
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore

/// A query that waits notices what becomes of the token that it was asked with.
@Suite final class WaitingReaderTests: Sendable {
  private final class Clock: Sendable {
    let seconds = Mutex<Int64>(1000)
  }

  private typealias Outcome = Result<Answer<KVList.Reply>, ServerError>

  private let store = StateStore()
  private let loop = EmbeddedEventLoop()
  private let resolver: TokenResolver
  private let index = Mutex<UInt64>(0)
  private let outcome = Mutex<Outcome?>(nil)
  private let clock: Clock

  init() {
    let store = store
    let clock = Clock()
    self.clock = clock
    resolver = TokenResolver(
      AccessControlSettings(nodeName: "s1"), datacenter: "dc1",
      now: { Timestamp(unixSeconds: clock.seconds.withLock { $0 }) }
    ) { store.current }
    rules("key_prefix \"a\" { policy = \"read\" }")
    makeToken()
    write("a")
  }

  private func makeToken(expires: Timestamp? = nil, roles: [ACLLink] = []) {
    var token = ACLToken()
    (token.accessorID, token.secretID, token.expirationTime) = ("accessor", Secret("t"), expires)
    token.policies = [ACLLink(id: "p")]
    token.roles = roles
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    apply(.accessControl(.setTokens(request)))
  }

  private func apply(_ command: Command) {
    let next = index.withLock {
      $0 += 1
      return $0
    }
    store.apply(index: next, command)
  }

  private func makeRole(_ name: String, policies: [String]) {
    var role = ACLRole()
    (role.id, role.name, role.policies) = (name, name, policies.map { ACLLink(id: $0) })
    apply(.accessControl(.setRoles(ACLRoleBatchSetRequest([role]))))
  }

  private func rules(_ text: String, of name: String = "p") {
    var policy = ACLPolicy()
    (policy.id, policy.name, policy.rules) = (name, name, text)
    apply(.accessControl(.setPolicies(ACLPolicyBatchSetRequest([policy]))))
  }

  private func write(_ key: String) {
    var entry = KVEntry()
    entry.key = key
    apply(.kvs(KVSRequest(op: .set, entry: entry)))
  }

  /// Begins to wait for a change of the keys that begin with `a`.
  private func wait() -> BlockingQuery<KVList> {
    let query = KVList(prefix: "a")
    let blocking = BlockingQuery(
      query, in: .default, store: store, minIndex: query.evaluate(store.current).index,
      access: RequestAuthorization("t", in: .default, resolver),
      on: loop
    ) { [self] result in outcome.withLock { $0 = result } }
    blocking.start(timeout: .minutes(5))
    loop.run()
    #expect(outcome.withLock { $0 } == nil)
    return blocking
  }

  @Test func changesOfOtherThingsWakeNobody() throws {
    let waiting = wait()
    write("b")
    loop.run()
    #expect(outcome.withLock { $0 } == nil)
    write("a/2")
    loop.run()
    #expect(try outcome.withLock { $0 }?.get().value.map(\.value.key) == ["a", "a/2"])
    waiting.cancel()
  }

  @Test func aChangeOfAnotherTokenDoesNotEndTheWaitForAMissingKey() throws {
    let query = KVList(prefix: "a/missing")
    let index = query.evaluate(store.current).index
    let waiting = BlockingQuery(
      query, in: .default, store: store, minIndex: index, access: RequestAuthorization("t", in: .default, resolver),
      on: loop
    ) {
      [self] result in outcome.withLock { $0 = result }
    }
    waiting.start(timeout: .minutes(5))
    write("b")
    try #require(query.evaluate(store.current).index > index)
    var other = ACLToken()
    (other.accessorID, other.secretID) = ("other", Secret("o"))
    var request = ACLTokenBatchSetRequest()
    request.tokens = [other]
    apply(.accessControl(.setTokens(request)))
    loop.run()
    #expect(outcome.withLock { $0 } == nil)
    rules("key_prefix \"b\" { policy = \"read\" }")
    loop.run()
    #expect(outcome.withLock { $0 } != nil)
    #expect(store.watchCount == 0)
  }

  @Test func aTokenThatLosesARightGetsAnAnswerWithLess() throws {
    let waiting = wait()
    rules("key_prefix \"b\" { policy = \"read\" }")
    loop.run()
    let answer = try #require(outcome.withLock { $0 }).get()
    #expect(answer.value.isEmpty && answer.isFiltered)
    waiting.cancel()
  }

  enum Change: CaseIterable {
    case token, policy, deletedPolicy, role, deletedRole, policyOfRole, otherPolicy, otherRole
  }

  private func make(_ change: Change) {
    switch change {
    case .token: makeToken()
    case .policy: rules("")
    case .deletedPolicy: apply(.accessControl(.deletePolicies(ACLPolicyBatchDeleteRequest(["p"]))))
    case .role: makeRole("r", policies: [])
    case .deletedRole: apply(.accessControl(.deleteRoles(ACLRoleBatchDeleteRequest(["r"]))))
    case .policyOfRole: rules("", of: "q")
    case .otherPolicy: rules("", of: "other")
    case .otherRole: makeRole("other", policies: [])
    }
  }

  /// The answer, unless the query has to wait.
  private func answer(after position: ReadPosition) throws -> Answer<KVList.Reply>? {
    outcome.withLock { $0 = nil }
    let query = BlockingQuery(
      KVList(prefix: "a"), in: .default, store: store, minIndex: position.index, heldAccessIndex: position.accessIndex,
      access: RequestAuthorization("t", in: .default, resolver), on: loop
    ) { [self] result in outcome.withLock { $0 = result } }
    query.start(timeout: .minutes(5))
    query.cancel()
    return try outcome.withLock { $0 }?.get()
  }

  @Test(arguments: Change.allCases) func aChangeOfPermissionsBetweenTwoQueriesIsToldOnce(change: Change) throws {
    rules("key_prefix \"c\" { policy = \"read\" }", of: "q")
    makeRole("r", policies: ["q"])
    makeToken(roles: [ACLLink(id: "r")])
    let first = try #require(try answer(after: .start))
    make(change)
    let second = try answer(after: first.position)
    #expect((second == nil) == [.otherPolicy, .otherRole].contains(change))
    #expect(try answer(after: (second ?? first).position) == nil)
  }

  @Test func aTokenThatIsDeletedEndsTheWait() {
    let waiting = wait()
    apply(.accessControl(.deleteTokens(ACLTokenBatchDeleteRequest(["accessor"]))))
    loop.run()
    #expect(throws: ServerError.tokenNotFound) { try outcome.withLock { $0 }?.get() }
    waiting.cancel()
  }

  @Test func aTokenWhoseTimeIsOverEndsTheWaitThen() {
    makeToken(expires: Timestamp(unixSeconds: 1030))
    let waiting = wait()
    clock.seconds.withLock { $0 = 1029 }
    loop.advanceTime(by: .seconds(29))
    #expect(outcome.withLock { $0 } == nil)
    clock.seconds.withLock { $0 = 1031 }
    loop.advanceTime(by: .seconds(2))
    #expect(throws: ServerError.tokenNotFound) { try outcome.withLock { $0 }?.get() }
    waiting.cancel()
  }
}
