import Model
import ProconsulMeshRules
import Testing

@Suite struct EntryPatternTests {
  private static let intentions =
    #""Kind": "service-intentions", "Sources": [{"Name": "a", "Permissions": [{"Action": "deny""#
  private static let route = #""Kind": "http-route", "Rules": [{"Matches": "#

  /// The fields of an entry, with `@` for a pattern, and how an error names that place.
  static let places = [
    (#""Kind": "service-router", "Routes": [{"Match": {"HTTP": {"PathRegex": @}}}]"#, "Route[0] PathRegex"),
    (
      #""Kind": "service-router", "Routes": [{"Match": {"HTTP": {"Header": [{"Name": "a", "Regex": @}]}}}]"#,
      "Route[0] Header[0] Regex"
    ),
    (
      #""Kind": "service-router", "Routes": [{"Match": {"HTTP": {"QueryParam": [{"Name": "a", "Regex": @}]}}}]"#,
      "Route[0] QueryParam[0] Regex"
    ),
    (intentions + #", "HTTP": {"PathRegex": @}}]}]"#, "Sources[0].Permissions[0].HTTP.PathRegex"),
    (
      intentions + #", "HTTP": {"Header": [{"Name": "a", "Regex": @}]}}]}]"#,
      "Sources[0].Permissions[0].HTTP.Header[0].Regex"
    ),
    (route + #"[{"Path": {"Match": "regex", "Value": @}}]}]"#, "Rule[0], Match[0], Path"),
    (route + #"[{"Headers": [{"Match": "regex", "Name": "a", "Value": @}]}]}]"#, "Rule[0], Match[0], Headers[0]"),
    (route + #"[{"Query": [{"Match": "regex", "Name": "a", "Value": @}]}]}]"#, "Rule[0], Match[0], Query[0]"),
    (
      #"""
      "Kind": "service-defaults", "EnvoyExtensions": [{"Name": "builtin/ext-authz", "Arguments": {"Config": {"HttpService": {
        "Target": {"URI": "127.0.0.1:9"}, "AuthorizationRequest": {"AllowedHeaders": [{"SafeRegex": @}]}}}}}]
      """#, "EnvoyExtensions[0] AllowedHeaders[0].SafeRegex"
    ),
  ]

  private func entry(_ fields: String, _ pattern: String) throws -> ConfigEntry {
    let text = #"{"Name": "web", "# + fields.replacing("@", with: Dynamic.string(pattern).json) + "}"
    return try ConfigEntry(body: Dynamic(json: Array(text.utf8)))
  }

  @Test("a pattern is written only if RE2 accepts it", arguments: places)
  func written(fields: String, place: String) throws {
    _ = try entry(fields, #"/\pL+"#).prepared()
    let invalid = try entry(fields, "/(?!admin)")
    let error = #expect(throws: ConfigEntryError.self) { try invalid.prepared() }
    #expect(
      error?.description
        == "\(place) is not a valid regular expression: invalid or unsupported Perl syntax: `(?!`; use the syntax of RE2"
    )
  }

  @Test("intentions with an invalid pattern can still be changed by commands of the log")
  func replayed() throws {
    let stored = try #require(try entry(Self.places[3].0, "(").as(ServiceIntentions.self))
    #expect(try stored.validated().sources.count == 1)
  }
}
