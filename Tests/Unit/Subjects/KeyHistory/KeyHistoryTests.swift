import Basics
import Model
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

extension Catalog {
  func keep(_ rules: RetentionRule...) { store.write { $0.tables.keepHistory(of: KeptChange.self, rules) } }

  func changes(_ prefix: String = "", after: UInt64?, count: Int = 1000) -> KeyPage {
    KVListChanges(prefix: prefix, after: after, count: count).evaluate(state).value.page
  }

  func keys(_ name: String, isPrefix: Bool = true, at index: UInt64) -> KeyPage {
    KVListPage(KeySelection(name, isPrefix: isPrefix), at: index).evaluate(state).value.page
  }

  @discardableResult
  func transaction(_ operations: (KVVerb, String)...) -> CommandResult {
    var request = TxnRequest()
    request.ops = operations.map { verb, key in
      var operation = TxnOp()
      operation.kv = TxnKVOp(verb, KVEntry())
      operation.kv?.dirEnt.key = key
      return operation
    }
    return apply(.txn(request))
  }
}

extension KeyPage {
  /// `3 a=1` for a write, `3 -a` for a deletion.
  var lines: [String] {
    changes.map { change in
      let text = change.entry.map { "\(change.key)=\(change.isPurged ? "?" : $0.text)" } ?? "-\(change.key)"
      return "\(change.index) \(text)" + (change.cause.isEmpty ? "" : " \(change.cause)")
    }
  }

  var pairs: [String] { entries.map { "\($0.value.key)=\($0.text)" } }
}

extension Row<KVEntry> {
  fileprivate var text: String { String(decoding: value.value.bytes, as: UTF8.self) }
}

@Suite struct KeyHistoryTests {
  private let catalog = Catalog()

  init() { catalog.keep(RetentionRule()) }

  @Test func everyWayOfChangingAKeyIsAChange() {
    catalog.register("n")
    catalog.session("s", behavior: "delete")
    catalog.kv(.set, "a/1", "x")
    catalog.kv(.set, "a/1", "x")
    catalog.kv(.lock, "lock", "me", session: "s")
    catalog.transaction((.set, "a/2"), (.set, "b"))
    catalog.transaction((.set, "never"), (.get, "missing"))
    catalog.kv(.deleteTree, "a/")
    catalog.deregister("n")
    #expect(
      catalog.changes(after: 0).lines == [
        "3 a/1=x", "5 lock=me", "6 a/2=", "6 b=", "8 -a/1", "8 -a/2", "9 -lock session",
      ])
    #expect(catalog.changes("a/", after: 3).lines == ["6 a/2=", "8 -a/1", "8 -a/2"])
  }

  @Test func aPageEndsBetweenTransactions() {
    catalog.transaction((.set, "a"), (.set, "b"), (.set, "c"))
    catalog.kv(.set, "d")
    let first = catalog.changes(after: 0, count: 2)
    #expect(first.changes.count == 3 && first.hasMore && first.index == 1)
    #expect(!catalog.changes(after: first.index, count: 2).hasMore)
  }

  @Test(arguments: [("write:abc", "abc"), ("rollback:abc", "abc"), ("an-unknown-secret", ""), ("", "")])
  func theAuthorComesFromTheCommandAndNeverShowsASecret(_ token: String, accessor: String) {
    var request = KVSRequest(op: .set, entry: KVEntry())
    request.dirEnt.key = "a"
    request.token = token
    catalog.apply(.kvs(request))
    catalog.kv(.set, "b")
    #expect(catalog.changes(after: 0).changes.map(\.accessorID) == [accessor, ""])
  }

  @Test(arguments: UInt64(0)..<4) func changesAndEarlierKeysAgreeWithTheStoreAtEveryIndex(seed: UInt64) {
    var random = SeededRandom(seed: seed)
    let names = ["a", "a/", "a/1", "a/2", "ab", "b/1", "b/2/3", "é", String(wire: [0x62, 0xFF])]
    var states = [catalog.state]
    for number in 0..<700 {
      let name = names[Int.random(in: names.indices, using: &random)]
      switch Int.random(in: 0..<8, using: &random) {
      case 0: catalog.kv(.deleteTree, name)
      case 1: catalog.transaction((.delete, name), (.set, "a/1"), (.set, name))
      default: catalog.kv(.set, name, String(number))
      }
      states.append(catalog.state)
    }
    for prefix in ["", "a", "a/", "b", "none"] {
      var mirror: [[UInt8]: Row<KVEntry>] = [:]
      var index: UInt64 = 0
      while index < catalog.index {
        let page = catalog.changes(prefix, after: index, count: .random(in: 1...40, using: &random))
        for change in page.changes { mirror[change.key.wireBytes] = change.entry }
        index = page.index
        let expected = Array(states[Int(index)].kvEntries(prefix: prefix).value)
        #expect(mirror.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value) == expected)
        #expect(catalog.keys(prefix, at: index).entries == expected)
      }
      let newestFirst = KVListVersions(KeySelection(prefix, isPrefix: true), before: 600).evaluate(catalog.state)
      #expect(
        newestFirst.value.page.changes.reversed() == catalog.changes(prefix, after: 0).changes.filter { $0.index < 600 }
      )
    }
  }

  @Test func aBusyPrefixDisplacesItsOwnChangesButNotThoseOfAListedOne() {
    catalog.keep(RetentionRule(sizeLimit: 64 << 10), RetentionRule(prefix: "config/"))
    catalog.kv(.set, "config/a", "1")
    for number in 0..<1000 { catalog.kv(.set, "busy", String(number)) }
    let refusal = catalog.changes(after: 0).refusal
    #expect(refusal?.kind == .gone)
    #expect(catalog.changes(after: refusal?.oldestIndex).changes.first?.index == (refusal?.oldestIndex ?? 0) + 1)
    #expect(catalog.changes("config/a", after: 0).lines == ["1 config/a=1"])
    #expect(catalog.state.tables.keyHistory.size <= (64 << 10) + 1000)
  }

  @Test(arguments: [["ring"], ["app/ring", "b", "c"], (0..<100).map { "app/queue/\($0)" }])
  func theHeaviestKeysGiveWayAndNoFeedHasASilentGap(busy: [String]) {
    catalog.keep(RetentionRule(sizeLimit: 256 << 10))
    var written: [String] = []
    for number in 0..<600 {
      let isQuiet = number.isMultiple(of: 50)
      written.append(isQuiet ? "app/config" : busy[number % busy.count])
      catalog.kv(.set, written[number], String(repeating: "x", count: isQuiet ? 0 : 2000) + String(number))
    }
    #expect(catalog.state.tables.keyHistory.size <= 256 << 10)
    #expect(catalog.changes("app/config", after: 0).changes.count == 12)
    #expect(catalog.changes(after: 0).refusal?.kind == .gone)
    for prefix in ["", "app", "app/"] + busy {
      let page = catalog.changes(prefix, after: nil)
      #expect(page.changes.map(\.key) == written.dropFirst(Int(page.oldestIndex)).filter { $0.hasPrefix(prefix) })
    }
  }

  @Test func aTransactionThatDoesNotFitIsGoneAsAWhole() {
    for number in 0..<400 { catalog.kv(.set, "a/\(number)") }
    catalog.keep(RetentionRule(sizeLimit: 64 << 10))
    catalog.kv(.deleteTree, "a/")
    #expect(catalog.changes(after: 400).refusal?.oldestIndex == 401)
    #expect(catalog.changes(after: nil).changes.isEmpty)
  }

  @Test func aBlockedReaderOfQuietKeysIsMovedOnBeforeItsIndexIsGone() {
    catalog.keep(RetentionRule(sizeLimit: 64 << 10))
    var index: UInt64 = 0
    var answers = 0
    for number in 0..<1000 {
      catalog.kv(.set, "busy", String(number))
      let result = KVListChanges(prefix: "quiet", after: index).evaluate(catalog.state)
      #expect(result.value.page.refusal == nil)
      guard result.index > index else { continue }
      index = result.value.page.index
      answers += 1
    }
    #expect((5...20).contains(answers))
  }

  @Test func oldChangesGoOnlyAfterBlockedReadersWereAnswered() {
    catalog.kv(.set, "a", "1")
    func expire(afterMinutes minutes: Int) {
      catalog.store.write { $0.expireHistory(of: KeptChange.self, now: Timestamp().adding(.minutes(minutes))) }
    }
    expire(afterMinutes: 7)
    #expect(KVListChanges(prefix: "b", after: 0).evaluate(catalog.state).index == 0)
    expire(afterMinutes: 16)
    #expect(KVListChanges(prefix: "b", after: 0).evaluate(catalog.state).index == 1)
    #expect(catalog.changes(after: 0).lines == ["1 a=1"])
    expire(afterMinutes: 16)
    #expect(catalog.changes(after: 0).refusal?.oldestIndex == 1 && catalog.state.tables.keyHistory.size == 0)
    #expect(!catalog.state.tables.keyHistory.hasExpiring(now: Timestamp().adding(.hours(1))))
  }

  @Test func theVersionBeforeTheHistoryCanStillBeRead() {
    catalog.keep(RetentionRule(duration: .zero))
    for value in ["old", "kept"] { catalog.kv(.set, "a", value) }
    catalog.kv(.set, "b")
    catalog.keep(RetentionRule())
    catalog.kv(.set, "a", "new")
    #expect(
      KVListVersions(KeySelection("a", isPrefix: false)).evaluate(catalog.state).value.page.lines == [
        "4 a=new", "2 a=kept",
      ])
    #expect(catalog.keys("a", isPrefix: false, at: 2).pairs == ["a=kept"])
    #expect(catalog.keys("a", isPrefix: false, at: 1).refusal?.kind == .gone)
    #expect(catalog.keys("a", at: 2).refusal?.kind == .gone)
    #expect(catalog.keys("a", at: 5).refusal?.kind == .conflict)
  }

  @Test func aRestoredVersionIsNotTakenForThatOfALaterIndex() {
    catalog.kv(.set, "k", "old")
    catalog.kv(.set, "other")
    let archive = RestoredState(tables: catalog.state.tables, lastIndex: 2, unknownField: nil)
    catalog.kv(.set, "k", "new")
    catalog.store.replace(
      with: archive.restored(at: 5).adding {
        $0.keyHistory = KeyHistory([], snapshotIndex: 5)
      })
    #expect(catalog.keys("k", isPrefix: false, at: 3).refusal?.kind == .gone)
    #expect([1, 5].map { catalog.keys("k", isPrefix: false, at: $0).pairs } == [["k=old"], ["k=old"]])
  }

  @Test func aReaderOfAnotherHistoryIsToldOnceTheServerHasReachedItsIndex() throws {
    catalog.apply(try #require(HistoryBeginning.missing(in: catalog.state).first))
    catalog.kv(.set, "a")
    func refusal(_ id: String, after index: UInt64) -> HistoryRefusal.Kind? {
      var query = KVListChanges(prefix: "", after: index)
      query.cursor.historyID = id
      return query.evaluate(catalog.state).value.page.refusal?.kind
    }
    let own = catalog.changes(after: 0).historyID
    #expect(own.count == 12 && HistoryBeginning.missing(in: catalog.state).isEmpty)
    #expect(
      [refusal(own, after: 1), refusal("", after: 1), refusal("other", after: 1), refusal("other", after: 9)] == [
        nil, nil, .gone, nil,
      ])
    let restored = RestoredState(tables: catalog.state.tables, lastIndex: 2, unknownField: nil).restored(at: 3)
    #expect(HistoryBeginning.missing(in: restored.snapshot).count == 1)
  }

  @Test func hiddenChangesNeitherFillAPageNorEndTheWait() throws {
    for key in ["hidden", "shown", "hidden2", "hidden3"] { catalog.kv(.set, key) }
    let reader = try RequestAuthorization("token", in: .default, Allowing([.keyRead("shown")])).reader()
    let first = KVListChanges(prefix: "", after: 0, count: 1).page(in: catalog.state, for: reader).value.page
    #expect(first.lines == ["2 shown="] && !first.hasMore && first.index == 4)
    #expect(KVListChanges(prefix: "hid", after: 0, count: 1).page(in: catalog.state, for: reader).index == 0)
    #expect(
      !KVListVersions(KeySelection("", isPrefix: true), count: 1).page(in: catalog.state, for: reader).value.page
        .hasMore)
  }

  @Test func aKeyDoesNotExpireUnderItsHolder() {
    catalog.register("n")
    catalog.session("s")
    catalog.kv(.lock, "lock", session: "s")
    var request = KVSRequest(op: .set, entry: KVEntry())
    request.dirEnt.key = "lock"
    request.dirEnt.expirationTime = Timestamp(unixSeconds: 1)
    catalog.apply(.kvs(request))
    #expect(Array(catalog.state.keysToExpire).isEmpty)
    catalog.deregister("n")
    #expect(catalog.state.keysToExpire.map(\.value.key) == ["lock"])
  }

  @Test func aPurgeRemovesEveryValueButTheCurrentOne() {
    catalog.keep(RetentionRule(), RetentionRule(prefix: "pass"))
    for value in ["secret", "new"] { catalog.kv(.set, "password", value) }
    for number in 0..<300 { catalog.kv(.set, "password-hint", String(number)) }
    for token in ["write:first", "write:second"] {
      var purge = KVPurge(KeySelection("password", isPrefix: false))
      purge.token = token
      catalog.apply(Command(purge))
    }
    #expect(catalog.changes(after: 0).changes.prefix(2).map(\.purgerID) == ["first", ""])
    #expect(catalog.changes(after: 0).lines.prefix(3) == ["1 password=?", "2 password=new", "3 password-hint=0"])
    #expect(catalog.keys("password", isPrefix: false, at: 1).refusal?.kind == .gone)
    let kept = catalog.state.tables.keyHistory.logs.flatMap(\.changes).flatMap(\.value.messagePack)
    #expect(!kept.contains(Array("secret".utf8)))
  }

  @Test(arguments: [("", ["a", "b/1", "b/2", "c/1", "d"]), ("/", ["a", "b/", "c/", "d"])])
  func pagesOfOneIndexIgnoreLaterWrites(separator: String, expected: [String]) {
    for key in ["a", "b/1", "b/2", "c/1", "d"] { catalog.kv(.set, key) }
    var query = KVListPage(KeySelection("", isPrefix: true), at: catalog.index)
    query.isNamesOnly = true
    query.separator = separator
    query.count = 1
    var names: [String] = []
    for hasMore in expected.indices.map({ $0 < expected.count - 1 }) {
      let page = query.evaluate(catalog.state).value.page
      #expect(page.hasMore == hasMore)
      names += page.names
      query.after = names.last
      catalog.transaction((.delete, "d"), (.set, "cc"))
    }
    #expect(names == expected)
  }
}

@Suite struct RollbackTests {
  private let catalog = Catalog()

  /// - Parameter meanwhile: runs between the preparation and the command.
  private func rollBack(
    _ name: String, to index: UInt64, unchangedSince: UInt64? = nil, allowing: Set<Permission>? = nil,
    skipsPurged: Bool = false, meanwhile: () -> Void = {}
  ) throws -> RollbackOutcome {
    var rollback = KVRollback(KeySelection(name, isPrefix: name.hasSuffix("/")), to: index)
    rollback.unchangedSince = unchangedSince
    rollback.skipsPurged = skipsPurged
    var context = WriteContext(state: catalog.state, datacenter: "dc1", components: Components())
    context.access = allowing.map { RequestAuthorization("token", in: .default, Allowing($0)) }
    switch try rollback.transaction(context) {
    case .immediate(let outcome): return outcome
    case .command(let command, let reply):
      meanwhile()
      return try reply(catalog.apply(command))
    case .asynchronous: throw ServerError.invalid("the plan is made already")
    }
  }

  private var current: [String] { catalog.keys("", at: catalog.index).pairs }

  init() {
    catalog.keep(RetentionRule())
    for key in ["f/changed", "f/deleted", "f/same"] { catalog.kv(.set, key, "1") }
    catalog.kv(.set, "f/changed", "2")
    catalog.kv(.delete, "f/deleted")
    catalog.kv(.set, "f/new", "2")
  }

  @Test func aFolderGetsItsFormerKeysInOneTransaction() throws {
    let outcome = try rollBack("f/", to: 3, unchangedSince: 6)
    #expect(outcome.restored == ["f/changed", "f/deleted"] && outcome.deleted == ["f/new"])
    #expect(
      catalog.changes(after: 6).lines == ["7 f/changed=1 rollback", "7 f/deleted=1 rollback", "7 -f/new rollback"])
    #expect(try rollBack("f/", to: 3) == RollbackOutcome())
  }

  @Test(arguments: ["f/changed", "f/deleted", "f/new"]) func aConcurrentChangeRefusesAllOfIt(_ key: String) throws {
    var before: [String] = []
    let outcome = try rollBack("f/", to: 3) {
      catalog.kv(.set, key, "3")
      before = current
    }
    #expect(outcome.refusal?.kind == .conflict && current == before)
  }

  @Test(arguments: [("f/", 5), ("f/changed", 3), ("f/deleted", 4), ("f/new", 0)] as [(String, UInt64)])
  func aChangeAfterTheCallersIndexRefusesIt(_ name: String, seen: UInt64) throws {
    #expect(try rollBack(name, to: 3, unchangedSince: seen).refusal?.kind == .conflict)
  }

  @Test func keysOfSessionsAreLeftAlone() throws {
    catalog.register("n")
    catalog.session("s")
    catalog.kv(.lock, "f/leader", "me", session: "s")
    #expect(try rollBack("f/", to: 3).skipped == ["f/leader"])
    #expect(current.contains("f/leader=me"))
  }

  @Test func aPurgedValueIsNotReplacedByAnEmptyOne() throws {
    catalog.apply(Command(KVPurge(KeySelection("f/deleted", isPrefix: false))))
    #expect(try rollBack("f/", to: 3).refusal?.kind == .gone)
    let outcome = try rollBack("f/", to: 3, skipsPurged: true)
    #expect(outcome.skipped == ["f/deleted"] && current == ["f/changed=1", "f/same=1"])
  }

  @Test(arguments: [
    ("f/", KVOp.set, "f/same"), ("f/", .set, "f/other"), ("f/", .delete, "f/same"), ("f/", .deleteTree, "f"),
    ("f/new", .delete, "f/new"),
  ])
  func theCallersIndexIsCheckedWhenTheRollbackIsApplied(_ name: String, _ operation: KVOp, _ key: String) throws {
    let outcome = try rollBack(name, to: 3, unchangedSince: 6) { catalog.kv(operation, key, "3") }
    #expect(outcome.refusal?.kind == .conflict)
  }

  @Test func oneKeyIsNeitherTakenFromItsSessionNorRevivedWithoutIt() throws {
    catalog.register("n")
    catalog.session("s", behavior: "delete")
    catalog.kv(.lock, "leader", "me", session: "s")
    let held = catalog.index
    #expect(try rollBack("leader", to: 3).refusal?.text.contains("release the lock") == true)
    catalog.deregister("n")
    #expect(try rollBack("leader", to: held).refusal?.text.contains("write it again") == true)
  }

  @Test func everyChangedKeyNeedsPermissionAndHiddenOnesAreNotNamed() throws {
    let most = Set(["f/changed", "f/deleted"].flatMap { [Permission.keyRead($0), .keyWrite($0)] })
    #expect(throws: ServerError.permissionDenied("")) { try rollBack("f/", to: 3, allowing: most) }
    #expect(throws: ServerError.self) { try rollBack("f/", to: 3, allowing: most.union([.keyRead("f/new")])) }
    _ = try rollBack("f/", to: 3, allowing: most.union([.keyRead("f/new"), .keyWrite("f/new")]))
    #expect(catalog.changes(after: 6).changes.map(\.accessorID) == ["accessor", "accessor", "accessor"])
  }
}
