import Model
import ProconsulMeshRules
import Testing

@Suite struct GatewayTokenTests {
  /// `a:role=user,team=x b` stands for two providers, the first with two claims.
  private static func requirement(_ text: String) -> GatewayJWTRequirement {
    var requirement = GatewayJWTRequirement()
    requirement.providers = text.split(separator: " ").map { words in
      let parts = words.split { ":,".contains($0) }.map(String.init)
      var provider = IntentionJWTProvider()
      provider.name = parts[0]
      provider.verifyClaims = parts.dropFirst().map { pair in
        var claim = IntentionJWTClaimVerification()
        claim.path = [String(pair.prefix { $0 != "=" })]
        claim.value = String(pair.drop { $0 != "=" }.dropFirst())
        return claim
      }
      return provider
    }
    return requirement
  }

  @Test(arguments: [
    ("", "", "", [String]()),
    ("a:role=user", "", "", ["a:role=user"]),
    ("a:role=user,team=x", "a:role=admin", "", ["a:role=admin,team=x"]),
    ("a:role=user", "b", "", ["b"]),
    ("a:role=user", "a:role=admin", "a", ["a", "a:role=admin"]),
    ("", "a:role=admin,team=y", "a:team=x", ["a:team=x", "a:role=admin,team=x"]),
    ("", "b", "a", ["a", "b"]),
  ])
  func aRuleRefinesTheDefaultAndTheOverrideAlwaysHolds(general: String, own: String, enforced: String, all: [String]) {
    var listener = APIGatewayListener()
    listener.default = APIGatewayPolicy()
    listener.default?.jwt = Self.requirement(general)
    listener.override = APIGatewayPolicy()
    listener.override?.jwt = Self.requirement(enforced)
    var rule = HTTPRouteRule()
    rule.filters.jwt = Self.requirement(own)
    #expect(listener.tokens(for: rule).map(\.providers) == all.map { Self.requirement($0).providers })
  }

  private static let provider =
    #"{"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/keys"}}}"#

  @Test(arguments: [
    #"{"Kind": "http-route", "Name": "r", "Rules": [{"Filters": {"JWT": {"Providers": [{"Name": "okta"}]}}}]}"#,
    #"""
    {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 80, "Protocol": "http",
    "Override": {"JWT": {"Providers": [{"Name": "okta"}]}}}]}
    """#,
  ])
  func aProviderExistsForAsLongAsItIsRequired(entry: String) throws {
    #expect(throws: ConfigEntryError.self) { try EntryGraphTests.check(entry, in: StoredEntries([])) }
    try EntryGraphTests.check(entry, in: StoredEntries([Self.provider]))
    #expect(throws: ConfigEntryError.self) {
      try EntryGraphTests.check("jwt-provider/okta", in: StoredEntries([Self.provider, entry]))
    }
  }
}
