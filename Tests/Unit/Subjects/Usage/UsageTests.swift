import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore
import Testing

@testable import ProconsulSubjects

@Suite struct UsageTests {
  private static let noon = Timestamp(unixSeconds: 1_800_000_000 - 1_800_000_000 % 3600)

  private func entries(_ tokens: [String: Bool]) -> UsageJournal.Entries {
    var entries = UsageJournal.Entries()
    entries.tokens = tokens
    return entries
  }

  /// The agents and secrets of all reports that are due.
  private func drain(_ backlog: inout UsageBacklog) -> Set<String> {
    var told: Set<String> = []
    while let report = backlog.nextTokens {
      told.formUnion(report.tokens.map { "\(report.agent):\($0.revealed)" })
      backlog.confirm(report)
    }
    return told
  }

  @Test func anAgentReportsATokenOnceAnHourAndAgainIfItSeesItFirstHand() {
    var backlog = UsageBacklog(agent: "n1", datacenter: "dc1")
    backlog.add(entries(["a": true, "b": false, "": true]), at: Self.noon)

    #expect(drain(&backlog) == ["n1:a", ":b", "n1:anonymous"])
    backlog.add(entries(["a": false, "b": true, "": true]), at: Self.noon.adding(.minutes(59)))
    #expect(drain(&backlog) == ["n1:b"])
    backlog.add(entries(["a": true]), at: Self.noon.adding(.minutes(60)))
    #expect(drain(&backlog) == ["n1:a"])
  }

  @Test func aUseInTheNextHourSurvivesTheConfirmationOfAnEarlierReport() throws {
    var backlog = UsageBacklog(agent: "n1", datacenter: "dc1")
    backlog.add(entries(["a": true]), at: Self.noon)
    let inFlight = try #require(backlog.nextTokens)
    backlog.add(entries(["a": true]), at: Self.noon.adding(.hours(1)))
    backlog.confirm(inFlight)
    #expect(backlog.nextTokens?.hour == Self.noon.adding(.hours(1)))
  }

  @Test func madeUpSecretsDoNotCrowdOutAResolvedToken() {
    let journal = UsageJournal()
    for number in 0...UsageJournal.countMax { journal.note("made-up-\(number)") }
    journal.note("real")
    journal.noteResolved("real")
    #expect(journal.take().tokens["real"] != nil)
    #expect(journal.take().tokens.isEmpty)
  }

  @Test func aTokenIsUnusedOnlySinceTheEndOfItsLastHourItsCreationAndTheStartOfTracking() {
    var token = ACLToken()
    var use = TokenUse()
    use.hour = Self.noon
    var one = TokenUses()
    one.trackedSince = Self.noon.adding(.hours(-5))
    #expect(one.unusedSince(token, last: nil) == one.trackedSince)
    #expect(one.unusedSince(token, last: use) == Self.noon.adding(.hours(1)))
    token.createTime = Self.noon
    #expect(one.unusedSince(token, last: nil) == Self.noon)
    #expect(TokenUses(joining: [one, TokenUses()]).unusedSince(token, last: nil) == nil)
  }

  @Test func aRecordingOfManyKeysShrinksToTheirFoldersOrSaysThatItIsIncomplete() {
    let uses = (0..<5000).map { PermissionUse(.key, .write, .exact, "vault/leases/\($0)/state", in: .default) }
    func recorded(_ fallback: CompiledRules.Fallback) -> RecordedPermissions {
      var recorded = RecordedPermissions()
      recorded.add(uses, within: PolicyAuthorizer(accessorID: "", rules: CompiledRules([], fallback: fallback)))
      return recorded
    }
    #expect(recorded(.allow).uses == [PermissionUse(.key, .write, .prefix, "vault/leases/", in: .default)])
    #expect(!recorded(.allow).isIncomplete)
    #expect(recorded(.deny).isIncomplete)
  }

  @Test func lastUsesMoveFromTheMetadataOfAnEarlierReleaseIntoTheirTableAndBack() throws {
    var use = TokenUse()
    use.accessorID = "A1"
    use.hour = Self.noon
    use.agent = "n1"
    let earlier = StateStore()
    let values = [("a0", "of a later release"), ("a1", Base64.encode(use.messagePack))]
    for (index, (accessor, value)) in zip(UInt64(1)..., values) {
      var request = SystemMetadataRequest()
      request.op = "upsert"
      request.entry = SystemMetadataEntry()
      request.entry?.key = "proconsul-observation/token-use/\(accessor)"
      request.entry?.value = Secret(value)
      earlier.apply(index: index, Command(request))
    }
    let snapshot = try stream(of: earlier.current)
    let state = try restored(snapshot).current
    #expect(Array(state.lastUses(from: "")) == [use])
    #expect(state.lastUse(ofToken: "A1") == use)
    #expect(Array(state.observations(prefix: "")).map(\.key) == ["token-use/a0"])
    #expect(try stream(of: state) == snapshot)
  }

  @Test func observationsAreLoggedOnlyIfTheyChangeAndAreNotCompared() throws {
    let store = StateStore()
    var use = TokenUse()
    use.accessorID = "a"
    var draft = ObservationDraft(store.current)
    draft[TokenUse.self, "a"] = use
    store.apply(index: 1, try #require(draft.command))
    draft = ObservationDraft(store.current)
    #expect(draft[TokenUse.self, "a"] == use)
    draft[TokenUse.self, "a"] = use
    #expect(draft.command == nil)

    func size(_ section: SnapshotSection) throws -> Int {
      var size = 0
      try store.current.write(section) { size += $0.count }
      return size
    }
    let section = try #require(SystemMetadataSubject.snapshotSections.first)
    #expect(try size(section) > 0)
    #expect(try size(section.compared) == 0)

    ObservationWriter.sweep(Array(store.current.lastUses(from: "")), from: &draft)
    store.apply(index: 2, try #require(draft.command))
    #expect(TokenUse("a", in: store.current) == nil)
  }
}
