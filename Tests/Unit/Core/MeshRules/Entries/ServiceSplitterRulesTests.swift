import Model
import ProconsulMeshRules
import Testing

@Suite struct ServiceSplitterRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "service-splitter", "Splits": [{"Weight": 100}]}"#,
      "Name is required"),
    Refusal(
      #"{"Kind": "service-splitter", "Name": "web"}"#,
      "Splits is empty; add splits whose weights total 100"),
    Refusal(
      #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 99.99}]}"#,
      "the weights add up to 99.99; adjust them to total 100"),
    Refusal(
      #"""
      {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 60, "Service": "a"}, {"Weight": 50,
      "Service": "b"}]}
      """#,
      "the weights add up to 110; adjust them to total 100"),
    Refusal(
      #"""
      {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 50, "Service": "a"}, {"Weight": 50,
      "Service": "a"}]}
      """#,
      "two splits lead to \"a\" (subset \"\"); merge their weights"),
    Refusal(
      #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 50}, {"Weight": 50}]}"#,
      "two splits lead to \"web\" (subset \"\"); merge their weights"),
    Refusal(
      #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 50, "Service": "web"}, {"Weight": 50}]}"#,
      "two splits lead to \"web\" (subset \"\"); merge their weights"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let accepted: [String] = [
    #"""
    {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 0.001, "Service": "a"}, {"Weight": 99.999}]}
    """#,
    #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": -10, "Service": "a"}, {"Weight": 110}]}"#,
    #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": "100"}]}"#,
    #"{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100, "Namespace": "other"}]}"#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"""
      {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 90, "ServiceSubset": "v1",
      "RequestHeaders": {"Set": {"x-split": "v1"}, "Add": {"x-more": "1"}, "Remove": ["x-old"]},
      "ResponseHeaders": {"Set": {"x-out": "v1"}}}, {"Weight": 9.5, "ServiceSubset": "v2"}, {"Weight": 0.5,
      "Service": "admin"}]}
      """#,
      #"""
      {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 90, "ServiceSubset": "v1",
      "RequestHeaders": {"Add": {"x-more": "1"}, "Set": {"x-split": "v1"}, "Remove": ["x-old"]},
      "ResponseHeaders": {"Set": {"x-out": "v1"}}}, {"Weight": 9.5, "ServiceSubset": "v2"}, {"Weight": 0.5,
      "Service": "admin"}]}
      """#)
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
