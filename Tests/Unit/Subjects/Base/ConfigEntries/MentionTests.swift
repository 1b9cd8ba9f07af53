import Basics
import Model
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Lookups and watches that go through mentions, beside scans of all entries.
@Suite struct MentionTests {
  let catalog = Catalog()

  private static let names = ["a", "A", "b", "c", "d"]
  private static let ids = ["id-1", "ID-1", "id-2"]

  /// Finds referring entries by reading all of them.
  private struct ScannedEntries: ConfigEntrySource {
    let state: StateSnapshot
    let scope = Scope.default
    let scopes = [Scope.default]
    let allScopes = [Scope.default]

    func `in`(_: Scope) -> Self { self }
    func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? { state.entry(kind, name) }
    func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] { state.entries(kind) }
  }

  private struct Dice {
    var random: SeededRandom

    mutating func pick(_ choices: [String]) -> String { choices.randomElement(using: &random) ?? "" }
    mutating func number(below limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }
    mutating func name() -> String { pick(names) }
    mutating func nameOrAll() -> String { pick(names + ["*"]) }

    mutating func source() -> SourceIntention {
      intentionSource(nameOrAll(), pick(["allow", "deny"]), peer: pick(["", "", "east"]), id: pick(ids + [""]))
    }

    /// Nil if it is invalid by itself.
    mutating func entry() -> ConfigEntry? {
      let (own, other) = (name(), name())
      let text: String
      switch number(below: 9) {
      case 0, 1:
        var entry = ServiceIntentions(name: nameOrAll())
        entry.sources = (0...number(below: 4)).map { _ in source() }
        return try? ConfigEntry(entry).prepared()
      case 2: text = Self.text("service-defaults", own, #""Protocol": "\#(pick(["http", "http", "tcp"]))""#)
      case 3: text = Self.text("service-defaults", own, #""Destination": {"Addresses": ["x.test"], "Port": 443}"#)
      case 4: text = Self.text("service-resolver", own, #""Failover": {"*": {"Service": "\#(other)"}}"#)
      case 5: text = Self.text("service-splitter", own, #""Splits": [{"Weight": 100, "Service": "\#(other)"}]"#)
      case 6: text = Self.text("service-router", own, #""Routes": [{"Destination": {"Service": "\#(other)"}}]"#)
      case 7:
        let listener = #"{"Port": 80, "Protocol": "http", "Services": [{"Name": "\#(nameOrAll())"}]}"#
        text = Self.text("ingress-gateway", "in", #""Listeners": [\#(listener)]"#)
      default:
        let services = #""Services": [{"Name": "\#(nameOrAll())"}, {"Name": "\#(other)"}]"#
        text = Self.text("terminating-gateway", pick(["out", "exit"]), services)
      }
      return try? SampleEntries.entry(text)
    }

    static func text(_ kind: String, _ name: String, _ fields: String) -> String {
      #"{"Kind": "\#(kind)", "Name": "\#(name)", \#(fields)}"#
    }
  }

  private func change(_ dice: inout Dice) {
    let name = dice.name()
    switch dice.number(below: 10) {
    case 0:
      let entries = catalog.entries
      if entries.isEmpty { return }
      let entry = entries[dice.number(below: entries.count)]
      catalog.delete(entry.kind, entry.name)
    case 1: catalog.intention(.upsert, "", dice.nameOrAll(), value: dice.source())
    case 2: catalog.intention(.delete, dice.nameOrAll(), dice.nameOrAll())
    case 3: catalog.register("n", service: service(name, native: dice.number(below: 3) == 0))
    case 4: catalog.register("n", service: service("\(name)-proxy", kind: ServiceKind.connectProxy, destination: name))
    case 5: catalog.deregister("n", service: dice.pick([name, "\(name)-proxy"]))
    default:
      guard let entry = dice.entry() else { return }
      #expect(
        Self.refusal(entry, in: catalog.state.tables) == Self.refusal(entry, in: ScannedEntries(state: catalog.state)))
      catalog.write(entry)
    }
  }

  private static func refusal(_ entry: ConfigEntry, in source: some ConfigEntrySource) -> ConfigEntryError? {
    do {
      try EntryGraph.check(.put(entry), in: source, datacenter: "dc1")
      return nil
    } catch {
      return error
    }
  }

  private static func upstreams<Query: UpstreamQuery>(
    _ kind: Query.Type, of name: String, allows: Bool, _ state: StateSnapshot
  ) -> QueryResult<[String]> {
    Query(service: name).with(ServerContext(datacenter: "dc1", allowsByDefault: allows)).evaluate(state)
      .map { $0.map(\.name) }
  }

  /// What proxies and gateways watch, by a description.
  private static func results(_ state: StateSnapshot, of names: [String]) -> [String: QueryResult<[String]>] {
    var results: [String: QueryResult<[String]>] = [:]
    for name in names {
      for allows in [true, false] {
        results["upstreams of \(name), \(allows)"] = upstreams(IntentionUpstreams.self, of: name, allows: allows, state)
        results["destinations of \(name), \(allows)"] =
          upstreams(IntentionDestinations.self, of: name, allows: allows, state)
      }
      results["mesh instances of \(name)"] =
        state.healthServiceNodes(name, connect: true).map { $0.map(\.service.value.id) }
      results["ingress of \(name)"] = state.ingressNodes(name).map { $0.map(\.service.value.id) }
      results["chain of \(name)"] =
        DiscoveryChainGet(name, evaluateIn: "dc1").evaluate(state).map { [(try? $0.get().json) ?? "invalid"] }
    }
    for gateway in ["in", "out"] {
      results["behind \(gateway)"] = state.gatewayServices(gateway).map { $0.map(\.json) }
    }
    return results
  }

  /// The results whose watches a change fires.
  private func woken(_ results: [String: QueryResult<[String]>], by change: () throws -> Void) rethrows -> Set<String> {
    let names = Woken()
    let watches = results.compactMap { name, result in
      catalog.store.register(result.watch, seen: catalog.state) { _ in names.all.withLock { _ = $0.insert(name) } }
    }
    try change()
    watches.forEach(catalog.store.cancel)
    return names.all.withLock { $0 }
  }

  private final class Woken: Sendable {
    let all = Mutex<Set<String>>([])
  }

  private func registerGateways() {
    catalog.register("g", service: service("in", kind: ServiceKind.ingressGateway))
    for name in ["out", "exit"] { catalog.register("g", service: service(name, kind: ServiceKind.terminatingGateway)) }
  }

  @Test(arguments: UInt64(1)...8)
  func everyChangeOfAResultFiresItsWatch(_ seed: UInt64) {
    var dice = Dice(random: SeededRandom(seed: seed))
    registerGateways()
    var before = Self.results(catalog.state, of: ["a", "b"])
    for step in 0..<120 {
      let seen = catalog.state
      let woken = woken(before) { change(&dice) }
      let after = Self.results(catalog.state, of: ["a", "b"])
      for (name, old) in before where old.value != after[name]?.value {
        #expect(woken.contains(name), "seed \(seed), step \(step): \(name)")
        #expect(
          old.watch.contains { $0.differs(seen.tables, catalog.state.tables) }, "seed \(seed), step \(step): \(name)")
      }
      before = after
    }
  }

  @Test(arguments: UInt64(1)...8)
  func lookupsFindWhatScansFind(_ seed: UInt64) throws {
    var dice = Dice(random: SeededRandom(seed: seed))
    for step in 0..<120 {
      change(&dice)
      let state = catalog.state
      let place: Comment = "seed \(seed), step \(step)"
      let all = state.entries(ServiceIntentions.self).flatMap(\.intentions)
      for id in Self.ids { #expect(state.intention(id: id).value == all.first { $0.id == id }, place) }
      let name = dice.name()
      #expect(
        state.intentions(about: name, as: .source).value.filter(\.sourcePeer.isEmpty)
          == all.filter { $0.sourcePeer.isEmpty && $0.source.covers(ServiceName(name)) }.inOrder(),
        place)
      for allows in [true, false] {
        func mayCall(_ other: String) -> Bool {
          let intentions = state.intentions(about: other, as: .destination).value
          return IntentionDecision(source: ServiceName(name), among: intentions, allowsByDefault: allows).isAllowed
        }
        let linked = state.gatewayServices().value.filter { $0.gatewayKind == ServiceKind.terminatingGateway }
          .map(\.service.name).filter { state.entry(ServiceDefaults.self, $0)?.destination == nil }
        let virtual = state.configEntries(ConfigEntry.divertingKinds).value.filter(\.divertsCalls).map(\.name)
          .filter { state.entry(ServiceDefaults.self, $0)?.destination == nil }
        let services = (state.serviceNames(kind: KindOf.connectEnabled).value + linked + virtual).filter(mayCall)
        let found = Self.upstreams(IntentionUpstreams.self, of: name, allows: allows, state).value
        #expect(found.map(\.folded).sorted() == Set(services.map(\.folded)).sorted(), place)
        let external = state.entries(ServiceDefaults.self).filter { $0.destination != nil }.map(\.name).filter(mayCall)
        #expect(Self.upstreams(IntentionDestinations.self, of: name, allows: allows, state).value == external, place)
      }
      guard step.isMultiple(of: 10) else { continue }
      let copy = try restored(stream(of: state)).current
      #expect(copy.tables[Schemas.mentions].count == state.tables[Schemas.mentions].count, place)
    }
  }

  @Test func aChangeWakesNoQueryOfAnotherService() throws {
    registerGateways()
    let names = (0..<20).map { "service-\($0)" }
    for name in names { catalog.register("n", service: service(name, native: true)) }
    try catalog.write(Dice.text("terminating-gateway", "out", #""Services": [{"Name": "*"}]"#))
    func woken(by change: () throws -> Void) rethrows -> Set<String> {
      try self.woken(Self.results(catalog.state, of: names), by: change)
    }
    #expect(woken { catalog.write(defaults("nobody", "http")) } == [])
    #expect(woken { catalog.intention(.upsert, "x", "y", value: intentionSource("x")) } == [])
    // Under default allow, whatever a terminating gateway leads to is an upstream of every service.
    let linking = Set(["behind in", "behind out"] + names.map { "upstreams of \($0), true" })
    #expect(woken { catalog.register("n", service: service("plain")) } == linking)
    #expect(
      woken { catalog.intention(.upsert, "service-3", "y", value: intentionSource("service-3")) }
        == Set(["upstreams", "destinations"].flatMap { ["\($0) of service-3, true", "\($0) of service-3, false"] }))
    let linked = Dice.text("terminating-gateway", "exit", #""Services": [{"Name": "service-4"}]"#)
    #expect(try woken { try catalog.write(linked) } == linking.union(["mesh instances of service-4"]))
  }

  @Test func aNewVirtualIPRaisesTheIndexOfTheChain() {
    let query = DiscoveryChainGet("web", evaluateIn: "dc1")
    catalog.write(defaults("other"))
    catalog.register("n", service: service("web", native: true))
    #expect(query.evaluate(catalog.state).index == catalog.index)
  }

  @Test func oneMoreSourceRewritesOnlyItsOwnMentions() {
    for number in 0..<50 {
      catalog.intention(.create, "", "db", value: intentionSource("s\(number)", id: "id-\(number)"))
    }
    let before = Array(catalog.state.tables[Schemas.mentions].rows.values)
    catalog.intention(.create, "", "db", value: intentionSource("new", id: "id-new"))
    let added = catalog.state.tables[Schemas.mentions].rows.values.filter { row in !before.contains { $0 === row } }
    #expect(before.count == 100 && added.count == 2)
  }

  @Test func onlyTheResolversThatLeadToAServiceAreRead() throws {
    for number in 0..<20 {
      try catalog.write(Dice.text("service-resolver", "s\(number)", #""Redirect": {"Service": "t\#(number % 10)"}"#))
    }
    #expect(catalog.state.tables.entries(ServiceResolver.self, leadingTo: "t3").map(\.name) == ["s13", "s3"])
  }
}
