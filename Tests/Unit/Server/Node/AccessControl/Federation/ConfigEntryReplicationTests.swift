import Model
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Config entries of a datacenter that takes them over from another one.
@Suite(.exclusive) struct ConfigEntryReplicationTests {
  private static func defaults(_ name: String, _ transport: String = "") -> ConfigEntry {
    var defaults = ServiceDefaults(name: name)
    defaults.protocol = transport
    return ConfigEntry(defaults)
  }

  private static func splitter(_ name: String, to other: String) -> ConfigEntry {
    var splitter = ServiceSplitter(name: name)
    var split = ServiceSplit()
    (split.weight, split.service) = (100, other)
    splitter.splits = [split]
    return ConfigEntry(splitter)
  }

  private static func steps(local: [ConfigEntry], primary: [ConfigEntry]) -> [String] {
    ConfigEntryReplicationPlan(local: local, primary: primary, datacenter: "dc2").changes.map {
      "\($0.op) \($0.entry.kind.rawValue)/\($0.entry.name)"
    }
  }

  @Test func whatOthersBuildOnIsWrittenFirstAndDeletedLast() {
    let entries = [Self.splitter("web", to: "api"), Self.defaults("web", "http"), Self.defaults("api", "http")]
    #expect(
      Self.steps(local: [], primary: entries)
        == ["upsert service-defaults/api", "upsert service-defaults/web", "upsert service-splitter/web"])
    #expect(
      Self.steps(local: entries, primary: [])
        == ["delete service-splitter/web", "delete service-defaults/web", "delete service-defaults/api"])
    #expect(Self.steps(local: entries, primary: entries) == [])
  }

  @Test func whereEntriesCameFromAndWhatBecameOfThemDoesNotCount() {
    var here = Self.defaults("web", "http")
    here.record.common.modifyIndex = 7
    here.record.common.hash = 1
    #expect(Self.steps(local: [here], primary: [Self.defaults("WEB", "http")]) == ["upsert service-defaults/WEB"])
    #expect(Self.steps(local: [here], primary: [Self.defaults("web", "http")]) == [])
    #expect(Self.steps(local: [here], primary: [Self.defaults("web", "grpc")]) == ["upsert service-defaults/web"])
    var route = TCPRoute(name: "r")
    let plain = ConfigEntry(route)
    route.status.conditions = [GatewayCondition()]
    #expect(Self.steps(local: [ConfigEntry(route)], primary: [plain]) == [])
    #expect(Self.steps(local: [], primary: [ConfigEntry(BoundAPIGateway(name: "gw"))]) == [])
  }

  /// - Parameter text: the ID, the source, the destination and the action.
  private static func intention(_ text: String) -> Intention {
    let words = text.split(separator: " ").map(String.init)
    var intention = Intention()
    intention.id = words[0]
    intention.sourceName = words[1]
    intention.destinationName = words[2]
    intention.action = words[3]
    intention.sourceType = "consul"
    intention.createdAt = Timestamp(unixSeconds: 1)
    intention.updatedAt = intention.createdAt
    return intention
  }

  @Test(
    arguments: [
      ([], ["1 * db allow", "2 web db deny"], ["create 2", "create 1"]),
      (["1 * db allow", "2 web db deny"], [], ["delete 1", "delete 2"]),
      (["1 * db allow", "2 web db deny"], ["1 * db allow", "2 web db allow"], ["update 2"]),
      (["1 web db deny"], ["1 web api deny"], ["update 1"]),
      (["1 web db deny"], ["2 web db deny"], ["delete 1", "create 2"]),
      (
        ["1 web db deny", "2 api db allow"], ["1 api db deny", "2 web db allow"], ["delete 2", "update 1", "create 2"]
      ),
    ] as [([String], [String], [String])])
  func serversBefore19GetOneIntentionAtATimeWithDenialsFirst(local: [String], primary: [String], steps: [String]) throws
  {
    let wanted = try PrimaryEntries.entries(of: primary.map(Self.intention))
    var plan = ConfigEntryReplicationPlan(
      local: try PrimaryEntries.entries(of: local.map(Self.intention)), primary: wanted + [Self.defaults("web")],
      datacenter: "dc2")
    let requests = plan.takeLegacyIntentions()
    #expect(requests.map { "\($0.op) \($0.intention?.id ?? "")" } == steps)
    #expect(requests.allSatisfy { $0.requiredFeatures.isEmpty })
    #expect(plan.changes.map(\.entry.kind) == [.serviceDefaults])

    let store = StateStore()
    let before = LegacyIntentionPlan(from: [], to: local.map(Self.intention).map(Self.hashed), datacenter: "dc2")
      .requests
    for (place, request) in (before + requests).enumerated() {
      #expect(store.apply(index: UInt64(place + 1), Command(request)) == .done)
    }
    let stored = store.current.intentions().value.map { "\($0.id) \($0.sourceName) \($0.destinationName) \($0.action)" }
    #expect(stored.sorted() == primary)
  }

  private static func hashed(_ intention: Intention) -> Intention {
    var intention = intention
    intention.hash = Bytes([1])
    return intention
  }

  @Test func intentionsWithoutIDsAreNeverRebuiltFromTheirList() {
    var intention = Self.intention("1 web db deny")
    intention.id = ""
    #expect(throws: ServerError.self) { try PrimaryEntries.entries(of: [intention]) }
  }

  @Test func aRequestWithoutKindsGetsOnlyThoseOfConsul18() throws {
    let store = StateStore()
    let entries = try PrimaryEntries.entries(of: [Self.intention("1 web db deny")]) + [Self.defaults("web")]
    for (place, entry) in entries.enumerated() {
      store.apply(index: UInt64(place + 1), Command(ConfigEntryRequest(.upsert, entry)))
    }
    #expect(ConfigEntryListAll().evaluate(store.current).value.map(\.kind) == [.serviceDefaults])
    #expect(ConfigEntryListAll(ConfigEntryKind.allCases).evaluate(store.current).value.count == 2)
  }

  @Test func entriesFollowThePrimaryAndAreWrittenThere() async throws {
    let pair = try await Federation()
    try await pair.first.manage(ConfigEntryApply(Self.defaults("api", "http")))
    try await pair.first.manage(ConfigEntryApply(Self.defaults("web", "http")))
    // Written in the second, stored in the first, from where it comes back.
    try await pair.second.manage(ConfigEntryApply(Self.splitter("web", to: "api")))
    #expect(pair.first.node.store.current.configEntry(.serviceSplitter, "web").value != nil)
    func names() -> [String] {
      pair.second.node.store.current.configEntries(ConfigEntryKind.allCases).value.map { "\($0.kind) \($0.name)" }
    }
    try await eventually {
      names() == ["serviceDefaults api", "serviceDefaults web", "serviceSplitter web"]
    }
    try await pair.second.manage(ConfigEntryDelete(.serviceSplitter, "web"))
    try await pair.first.manage(ConfigEntryDelete(.serviceDefaults, "api"))
    try await eventually { names() == ["serviceDefaults web"] }
    await pair.stop()
  }

  /// What a token may not read, or nobody without one, must not look like what was deleted.
  @Test(arguments: [true, false])
  func whoMayNotReadEverythingDeletesNothing(hasToken: Bool) async throws {
    let log = LogLines()
    let pair = try await Federation(log: log)
    try await pair.first.manage(ConfigEntryApply(Self.defaults("web", "http")))
    func hasEntry() -> Bool { pair.second.node.store.current.configEntry(.serviceDefaults, "web").value != nil }
    try await eventually { hasEntry() }
    let weak = try await pair.token("service \"other\" { policy = \"read\" } acl = \"read\"")
    pair.second.node.secondary?.replicationToken = hasToken ? weak.secretID : Secret()
    // Ends the query that waits with the token before.
    try await pair.first.manage(ConfigEntryApply(Self.defaults("other", "http")))
    let reason = hasToken ? "may not read all config entries" : "acl.tokens.replication is not set"
    try await eventually { log.lines.contains { $0.contains(reason) } }
    #expect(hasEntry())
    await pair.stop()
  }
}
