import Model
import ProconsulMeshRules
import Testing

@Suite struct ExportedServicesRulesTests {
  static let refused: [Refusal] = [
    Refusal(#"{"Kind": "sameness-group", "Name": "g"}"#, "Members is empty; add the partitions and peers of the group"),
    Refusal(
      #"{"Kind": "sameness-group", "Name": "g", "Members": [{}]}"#, "Members[0] needs either a Partition or a Peer"),
    Refusal(
      #"{"Kind": "sameness-group", "Name": "g", "Members": [{"Peer": "east"}, {"Peer": "EAST"}]}"#,
      "Members[1] repeats an earlier member; remove it"),
    Refusal(
      #"{"Kind": "sameness-group", "Name": "g", "DefaultForFailover": true, "Members": [{"Peer": "east"}]}"#,
      "DefaultForFailover needs the group's own partition; set IncludeLocal, or list it among the Members"),
    Refusal(
      #"{"Kind": "exported-services"}"#,
      "there is a single exported-services entry; name it \"default\""),
    Refusal(
      #"{"Kind": "exported-services", "Name": "team", "Services": []}"#,
      "there is a single exported-services entry; name it \"default\""),
    Refusal(
      #"{"Kind": "exported-services", "Name": "default", "Services": [{"Consumers": [{"Peer": "east"}]}]}"#,
      "Services[0]: Name is missing; name the service to export, or use \"*\""),
    Refusal(
      #"{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web"}]}"#,
      "Services[0]: Consumers is empty; add the peers that may use the service"),
    Refusal(
      #"""
      {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{
      "Peer": "*"}]}]}
      """#,
      "Services[0].Consumers[0]: Peer cannot be a wildcard; list each peer"),
    Refusal(
      #"""
      {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{
      "Partition": "*"}]}]}
      """#,
      "Services[0].Consumers[0]: Partition cannot be a wildcard; name it"),
    Refusal(
      #"""
      {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"Peer": "a",
      "Partition": "b"}]}]}
      """#,
      "Services[0].Consumers[0]: a consumer is a single Peer, Partition or SamenessGroup; list them separately"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let accepted: [String] = [
    #"{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{}]}]}"#,
    #"""
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{
    "Partition": "other"}]}]}
    """#,
    #"""
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Namespace": "*", "Consumers": [
    {"Peer": "b"}]}]}
    """#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"{"Kind": "exported-services", "Name": "default"}"#,
      #"{"Kind": "exported-services", "Name": "default"}"#),
    Normalization(
      #"""
      {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{
      "Peer": "east"}, {"Peer": "west"}]}, {"Name": "*", "Consumers": [{"Peer": "north"}]}]}
      """#,
      #"""
      {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{
      "Peer": "east"}, {"Peer": "west"}]}, {"Name": "*", "Consumers": [{"Peer": "north"}]}]}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
