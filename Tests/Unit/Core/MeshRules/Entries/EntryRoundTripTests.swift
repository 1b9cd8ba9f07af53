import Model
import ProconsulMeshRules
import Testing

/// Entries returned by the API can be written again, so that users can read, edit and store them.
@Suite struct EntryRoundTripTests {
  static let shown: [String] =
    (ServiceDefaultsRulesTests.normalized + ProxyDefaultsRulesTests.normalized + MeshDefaultsRulesTests.normalized
    + ServiceResolverRulesTests.normalized + ServiceRouterRulesTests.normalized + ServiceSplitterRulesTests.normalized
    + ServiceIntentionsRulesTests.normalized + GatewaysRulesTests.normalized + ExportedServicesRulesTests.normalized
    + APIGatewaysRulesTests.normalized + JWTProvidersRulesTests.normalized).map(\.stored)

  @Test("a returned entry can be stored again unchanged", arguments: shown)
  func reads(_ text: String) throws { #expect(try stored(text) == compact(text)) }

  @Test("every kind round-trips", arguments: ConfigEntryKind.allCases)
  func readsEmpty(_ kind: ConfigEntryKind) throws {
    var record = kind.type.init()
    if kind != .mesh { record.common.name = "a" }
    record.common.meta["b"] = "c"
    let entry = ConfigEntry(record)
    #expect(try ConfigEntry(body: try json(record.json)) == entry)
  }
}
