import Model
import ProconsulMeshRules
import Testing

/// A binding that is told of each change, beside one that reads all entries.
@Suite struct IncrementalBindingTests {
  private static let now = APIGatewayBindingTests.now

  private final class CountedEntries: ConfigEntrySource {
    var stored = StoredEntries()
    var reads = 0
    let scope = Scope.default
    let scopes = [Scope.default]
    let allScopes = [Scope.default]

    func `in`(_: Scope) -> Self { self }

    func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
      reads += 1
      return stored.entry(kind, name)
    }

    func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
      let all = stored.entries(kind)
      reads += all.count
      return all
    }
  }

  private static func texts(_ changes: [ConfigEntryChange]) -> [String] {
    changes.map { change in
      guard case .put(let entry) = change else { return "delete \(change.kind) \(change.name)" }
      return entry.record.json
    }
  }

  @Test(arguments: UInt64(1)...30)
  func bothFindTheSameChangesEvenIfWritesAreLost(_ seed: UInt64) {
    var dice = ChainPropertyTests.Dice(state: seed)
    var entries = StoredEntries()
    var binding = APIGatewayBinding(datacenter: "dc1")
    func apply(_ change: ConfigEntryChange) {
      entries.apply(change)
      binding.entryChanged(change.kind, ServiceName(change.name))
    }
    for step in 0..<150 {
      while dice.chance(50) {
        apply(dice.chance(75) ? APIGatewayPropertyTests.change(&dice) : ChainPropertyTests.change(&dice))
      }
      if dice.chance(5) { apply(.delete(.boundAPIGateway, name: dice.service())) }
      let changes = binding.changes(in: entries, now: Self.now)
      let expected = APIGatewayBinding.changes(in: entries, datacenter: "dc1", now: Self.now)
      #expect(Self.texts(changes) == Self.texts(expected), "seed \(seed), step \(step)")
      for change in changes where dice.chance(80) { apply(change) }
    }
  }

  private static func route(_ number: Int) -> String {
    #"""
    {"Kind": "http-route", "Name": "route-\#(number)", "Parents": [{"Kind": "api-gateway", "Name": "edge"}],
    "Rules": [{"Services": [{"Name": "service-\#(number)"}]}]}
    """#
  }

  /// How many entries are read until an entry's effects have settled.
  private func reads(for text: String, besideRoutes count: Int) throws -> Int {
    let gateway =
      #"{"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "l", "Port": 80, "Protocol": "http"}]}"#
    let entries = CountedEntries()
    var binding = APIGatewayBinding(datacenter: "dc1")
    for texts in [[Texts.proxyDefaults("http"), gateway] + (1...count).map(Self.route), [text]] {
      entries.reads = 0
      var changes = try texts.map { ConfigEntryChange.put(try StoredEntries.parse($0)) }
      while !changes.isEmpty {
        for change in changes {
          entries.stored.apply(change)
          binding.entryChanged(change.kind, ServiceName(change.name))
        }
        changes = binding.changes(in: entries, now: Self.now)
      }
    }
    return entries.reads
  }

  @Test(arguments: [route(0), Texts.defaults("service-1", "tcp")])
  func aChangeReadsNoMoreEntriesBesideMoreRoutes(_ text: String) throws {
    let few = try reads(for: text, besideRoutes: 5)
    #expect(few > 0)
    #expect(try reads(for: text, besideRoutes: 50) == few)
  }

  @Test func anEntryThatNoRouteDependsOnReadsNothing() throws {
    #expect(try reads(for: Texts.defaults("nobody", "tcp"), besideRoutes: 5) == 0)
  }
}
