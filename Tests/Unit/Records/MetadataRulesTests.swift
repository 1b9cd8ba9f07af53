import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct MetadataRulesTests {
  private func refusal(_ key: String, _ value: String, _ reason: String) -> String {
    "invalid metadata pair ('\(key)', '\(value)'): \(reason)"
  }

  @Test("number and lengths are limited, in bytes")
  func limits() {
    func pairs(_ count: Int) -> StringMap { StringMap((0..<count).map { (key: "k\($0)", value: "v") }) }
    #expect(MetadataRules.problem(pairs(64)) == nil)
    #expect(MetadataRules.problem(pairs(65)) == "the metadata has 65 pairs; reduce them to 64 or fewer")
    let key = String(repeating: "k", count: 128)
    #expect(MetadataRules.problem([key: "v"]) == nil)
    #expect(
      MetadataRules.problem([key + "k": "v"]) == refusal(key + "k", "v", "the key is longer than 128 bytes"))
    let value = String(repeating: "é", count: 256)
    #expect(MetadataRules.problem(["k": value]) == nil)
    #expect(
      MetadataRules.problem(["k": value + "v"])
        == refusal("k", value + "v", "the value is longer than 512 bytes"))
  }

  @Test("keys are letters, digits, - and _; malformed ones are reported first")
  func keys() {
    #expect(MetadataRules.problem(["a-B_9": ""]) == nil)
    #expect(MetadataRules.problem(["": "v"]) == refusal("", "v", "the key is empty"))
    let long = String(repeating: "k", count: 129)
    #expect(
      MetadataRules.problem([long: "v", "z.z": "v"])
        == refusal("z.z", "v", "a key may contain only letters, digits, '-' and '_'"))
  }

  @Test("keys of Consul's own are reserved, but for searches and for what mesh gateways say")
  func reservedKeys() {
    let reserved = "keys that start with 'consul-' belong to the agent; choose another prefix"
    #expect(MetadataRules.problem(["consul-x": "1"]) == refusal("consul-x", "1", reserved))
    #expect(MetadataRules.problem(["consul-x": "1"], allowsReserved: true) == nil)
    let federation: StringMap = ["consul-wan-federation": "1"]
    #expect(MetadataRules.problem(federation) == refusal("consul-wan-federation", "1", reserved))
    #expect(MetadataRules.problem(federation, kind: ServiceKind.meshGateway) == nil)
    #expect(MetadataRules.problem(["consul-x": "1"], kind: ServiceKind.meshGateway) != nil)
  }
}
