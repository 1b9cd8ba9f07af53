import Model
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Intentions of releases before 1.9, which had a table of their own.
@Suite struct LegacyIntentionTests {
  let catalog = Catalog()
  private static let id = "7d99fe6e-9c77-b34e-3ff7-df7a484f7258"

  private static func intention(
    _ source: String, _ destination: String, _ action: String = "deny", id: String, index: UInt64 = 1
  ) -> Intention {
    var intention = Intention()
    (intention.sourceName, intention.destinationName, intention.action) = (source, destination, action)
    (intention.id, intention.sourceType) = (id, "consul")
    (intention.createIndex, intention.modifyIndex) = (index, index)
    return intention
  }

  private static func record(_ intention: Intention) -> [UInt8] {
    [SnapshotRecord.legacyIntention] + intention.messagePack
  }

  private func isAllowed(_ source: String, _ destination: String, in state: StateSnapshot) -> Bool {
    IntentionDecision(
      source: ServiceName(source), among: state.intentions(about: destination, as: .destination).value,
      allowsByDefault: true
    ).isAllowed
  }

  // MARK: Archives

  @Test(arguments: [1, 4096]) func whatAnOldArchiveDeniesIsDenied(pieces: Int) throws {
    let records = [OldRelease.anyToDB, OldRelease.webToDB, OldRelease.apiToAny]
    let state = try restored(OldRelease.archive(records), pieces: pieces).current
    #expect(!isAllowed("web", "db", in: state) && isAllowed("shop", "db", in: state))
    #expect(!isAllowed("api", "cache", in: state) && isAllowed("web", "cache", in: state))
    let entry = try #require(state.entry(ServiceIntentions.self, "db"))
    #expect(entry.sources.map(\.name) == ["web", "*"] && entry.sources.map(\.precedence) == [9, 8])
    #expect(entry.isLegacy && entry.common.hash != 0)
    #expect(entry.common.createIndex == 16 && entry.common.modifyIndex == 17)
    #expect(state.configEntryIndex == 18)
  }

  @Test func theOlderEndpointsStillFindThem() throws {
    let state = try restored(OldRelease.archive([OldRelease.webToDB])).current
    let found = try #require(state.intention(id: Self.id).value)
    #expect(found.sourceName == "web" && found.destinationName == "db" && found.action == "deny")
    #expect(found.description == "no web at db" && found.meta == ["owner": "ops"] && found.precedence == 9)
    #expect(found.createdAt == Timestamp("2026-12-23T22:26:52.02982094Z") && found.updatedAt == found.createdAt)
  }

  @Test func theNextArchiveHasConfigEntriesInTheirPlace() throws {
    let state = try restored(OldRelease.archive([OldRelease.webToDB, OldRelease.apiToAny])).current
    let written = try stream(of: state)
    #expect(try records(written, SnapshotRecord.legacyIntention).isEmpty)
    #expect(try records(written, SnapshotRecord.configEntry).count == 2)
    let again = try restored(written).current
    #expect(again.intentions().value == state.intentions().value && again.intentions().value.count == 2)
  }

  @Test func aDestinationThatIsSpelledInTwoWaysHasOneEntry() throws {
    let rows = [
      Self.intention("web", "cache", id: "id-2", index: 8), Self.intention("api", "Cache", id: "id-1", index: 7),
    ]
    let state = try restored(OldRelease.archive(rows.map(Self.record))).current
    #expect(state.configEntries([.serviceIntentions]).value.map(\.name) == ["Cache"])
    #expect(!isAllowed("web", "cache", in: state) && !isAllowed("api", "cache", in: state))
  }

  /// An archive from the middle of a migration has both.
  @Test func anEntryOfTheArchiveHasTheLastWordAboutItsSources() throws {
    catalog.intention(.upsert, "web", "db", value: intentionSource("web", "allow"))
    let rows = [Self.intention("Web", "db", id: "id-1"), Self.intention("api", "db", id: "id-2")]
    let old = Array(try stream(of: catalog.state))
    let state = try restored(old + rows.flatMap(Self.record)).current
    let entry = try #require(state.entry(ServiceIntentions.self, "db"))
    #expect(entry.sources.map(\.name) == ["web", "api"] && entry.sources.map(\.action) == ["allow", "deny"])
    #expect(entry.sources.map(\.legacyID) == ["", "id-2"])
  }

  @Test func whatCannotBeConvertedRefusesTheArchive() throws {
    var foreign = Self.intention("web", "db", id: "id-1")
    foreign.sourceNS = "team"
    var unclear = Self.intention("web", "db", id: "id-1")
    unclear.action = ""
    let prefix =
      "intentions of an older release with the destination \"db\" cannot be converted to a service-intentions entry: "
    let cases = [
      (
        [foreign],
        "intention \"id-1\" uses a namespace other than \"default\", which is not supported: team/web => default/db"
      ),
      ([unclear], "Sources[0].Action is missing or unknown; use allow or deny"),
      (
        [Self.intention("web", "db", id: "id-1"), Self.intention("web", "db", "allow", id: "id-2")],
        "Sources[1] repeats the source \"web\"; merge the two"
      ),
    ]
    for (rows, reason) in cases {
      #expect(throws: SnapshotError.inconsistent(prefix + reason)) {
        try restored(OldRelease.archive(rows.map(Self.record)))
      }
    }
  }

  // MARK: Logs

  private func apply(_ op: String, _ intention: Intention) -> CommandResult {
    var request = IntentionRequest()
    (request.datacenter, request.op, request.intention) = ("dc1", op, intention)
    return catalog.apply(.intention(request))
  }

  @Test func aCommandOfAnOldLogMakesTheSameIntention() throws {
    #expect(try catalog.apply(Command(decoding: OldRelease.creation)) == .done)
    #expect(!isAllowed("web", "db", in: catalog.state))
    let archived = try restored(OldRelease.archive([OldRelease.webToDB])).current
    let sources = try #require(archived.entry(ServiceIntentions.self, "db")).sources
    #expect(catalog.state.entry(ServiceIntentions.self, "db")?.sources == sources)
  }

  @Test func updatesKeepTheTimeOfCreationAndMayMoveAnIntention() throws {
    catalog.apply(try Command(decoding: OldRelease.creation))
    let created = try #require(catalog.state.intention(id: Self.id).value?.createdAt)
    #expect(apply("update", Self.intention("web", "db", "allow", id: Self.id)) == .done)
    #expect(isAllowed("web", "db", in: catalog.state))
    #expect(catalog.state.intention(id: Self.id).value?.createdAt == created)
    #expect(apply("update", Self.intention("web", "other", id: Self.id)) == .done)
    #expect(catalog.state.intention(id: Self.id).value?.createdAt == created)
    #expect(catalog.state.intentions().value.map(\.destinationName) == ["other"])
  }

  @Test func deletionsNameTheIDAlone() throws {
    #expect(apply("create", Self.intention("web", "db", id: "id-1")) == .done)
    #expect(apply("create", Self.intention("api", "db", id: "id-2")) == .done)
    var deleted = Intention()
    deleted.id = "id-1"
    #expect(apply("delete", deleted) == .done && apply("delete", deleted) == .done)
    #expect(catalog.state.intentions().value.map(\.id) == ["id-2"])
    #expect(apply("delete", Intention()) == .done)
    #expect(catalog.state.intentions().value.map(\.id) == ["id-2"])
  }

  /// As secondary datacenters of older releases took over intentions of the primary one.
  @Test func operationsOfATransactionMakeIntentionsToo() throws {
    guard let creation = try Command(decoding: OldRelease.creation).as(IntentionRequest.self) else {
      Issue.record("no command about an intention")
      return
    }
    var op = TxnOp()
    op.intention = Boxed(creation)
    var request = TxnRequest()
    request.ops = [op]
    let command = Command.txn(request)
    #expect(try catalog.apply(Command(decoding: command.encode())) == .transaction(TxnResponse()))
    #expect(!isAllowed("web", "db", in: catalog.state))
  }

  /// Releases from 1.9 on log the entries, if there are none yet, and then clear the table.
  @Test func aMigrationFindsItsWorkDone() throws {
    #expect(apply("create", Self.intention("web", "db", id: "id-1")) == .done)
    var entry = ServiceIntentions(name: "db")
    entry.sources = [intentionSource("web", "deny", id: "id-1")]
    #expect(catalog.write(ConfigEntry(entry), .upsertIfUnchanged) == .bool(false))
    #expect(apply("delete-all", Intention()) == .done)
    #expect(!isAllowed("web", "db", in: catalog.state))
  }

  /// As the table of old releases had it: names were the same in any case.
  @Test func aSecondIntentionWithTheSameEndsIsRefused() {
    #expect(apply("create", Self.intention("web", "db", id: "id-1")) == .done)
    let text = "duplicate intention found: web => db (ID: id-1)"
    #expect(apply("create", Self.intention("Web", "db", "allow", id: "id-2")) == .failed(text))
    #expect(apply("create", Self.intention("api", "db", "allow", id: "id-2")) == .done)
    #expect(apply("update", Self.intention("web", "DB", "allow", id: "id-2")) == .failed(text))
    #expect(!isAllowed("web", "db", in: catalog.state) && isAllowed("api", "db", in: catalog.state))
  }

  @Test func anIntentionThatCannotMoveStaysWhereItIs() {
    #expect(apply("create", Self.intention("web", "db", id: "id-1")) == .done)
    let (before, indexes) = (catalog.entries, catalog.indexes)
    guard case .failed = apply("update", Self.intention("web", "part*", id: "id-1")) else {
      Issue.record("a partial wildcard was accepted")
      return
    }
    #expect(catalog.entries == before && catalog.indexes == indexes)
  }
}
