import Model
import ProconsulDNS
import Testing

@testable import ProconsulCLI

@Suite struct RehearsalTests {
  private func compare(_ consul: String, _ ours: String, as shape: AnswerComparison.Shape) throws
    -> AnswerComparison.Result
  {
    func parse(_ text: String) throws -> Dynamic { try Dynamic(json: Array(text.replacing("'", with: "\"").utf8)) }
    return AnswerComparison.compare(try parse(consul), try parse(ours), as: shape, index: 10)
  }

  @Test(
    arguments: [
      ("{'A': 1}", "{'A': 1, 'Later': 2}", []), ("{'A': 1, 'Later': 2}", "{'A': 1}", ["Later"]),
      ("{'A': '', 'B': {'C': []}, 'Namespace': 'default'}", "{}", []), ("{'Namespace': 'shop'}", "{}", ["Namespace"]),
      ("{'A': false}", "{'A': true}", ["A"]), ("{'A': null}", "{'A': {'virtual': 1}}", []),
      ("{'A': [{'B': 1}, {'B': 2}]}", "{'A': [{'B': 2}, {'B': 1}]}", ["A.B"]), ("{'A': [1]}", "{'A': [1, 1]}", ["A"]),
      ("{'Meta': {'Password': 'a'}}", "{'Meta': {'Password': 'b'}}", ["Meta"]),
      ("{'Meta': null}", "{'Meta': {'a': 'b'}}", ["Meta"]), ("{'Meta': null}", "{'Meta': {}}", []),
      ("{'Subsets': {'v1': {'A': 1}}}", "{'Subsets': {'v1': {'A': 2}}}", ["Subsets.*.A"]),
      ("[{'Node': 'a'}, {'Node': 'b'}]", "[{'Node': 'b'}, {'Node': 'a'}]", []),
      ("{'Checks': [{'CheckID': 'a'}, {'CheckID': 'b'}]}", "{'Checks': [{'CheckID': 'b'}, {'CheckID': 'a'}]}", []),
      ("{'LastContact': 7}", "{'LastContact': 0}", []), ("null", "{'A': 1}", ["the whole result"]),
      ("[{'Node': 'a'}]", "null", ["the whole result"]),
    ] as [(String, String, Set<String>)])
  func fieldsThatDifferAreNamed(consul: String, ours: String, fields: Set<String>) throws {
    let expected = fields.isEmpty ? AnswerComparison.Result(equal: 1) : .init(differences: ["": fields])
    #expect(try compare(consul, ours, as: .document) == expected)
  }

  @Test func recordsAreJudgedByTheirOwnIndexes() throws {
    let consul = """
      [{'Key': 'same', 'Hash': 1, 'ModifyIndex': 10}, {'Key': 'written', 'Value': 2, 'ModifyIndex': 11},
       {'Key': 'new', 'ModifyIndex': 12}, {'Key': 'wrong', 'Value': 2, 'ModifyIndex': 10}, {'Key': 'lost', 'ModifyIndex': 3}]
      """
    let ours = """
      [{'Key': 'deleted', 'ModifyIndex': 2}, {'Key': 'wrong', 'Value': 1, 'ModifyIndex': 10},
       {'Key': 'written', 'Value': 1, 'ModifyIndex': 4}, {'Key': 'same', 'Hash': 2, 'ModifyIndex': 10}]
      """
    #expect(
      try compare(consul, ours, as: .records(identity: ["Key"], ignored: ["Hash"]))
        == .init(equal: 1, changed: 3, differences: ["wrong": ["Value"], "lost": ["the whole result"]]))
  }

  @Test(arguments: [("web.default.default.dc1", 1), ("web.default.default.dc2", 0), ("web.shop.default.dc1", 0)])
  func chainsMayLeaveOutTheDefaultScope(target: String, equal: Int) throws {
    let result = try compare(
      "{'Targets': {'web.default.dc1': {'A': 1}}}", "{'Targets': {'\(target)': {'A': 1}}}", as: .chain)
    #expect(result.equal == equal)
  }

  @Test(arguments: [0, 300, 600, 100_000])
  func batchesCoverEachKeyOnceAndStaySmall(bytesMax: Int) {
    let keys = ["a", "a/", "a/.b", "a/.c", "a/b c", "a/b d", "ab", "é", "è", "z/y/x"]
    let batches = KeyBatch.plan(Dictionary(uniqueKeysWithValues: keys.map { ($0, 10) }), bytesMax: bytesMax)
    var covered: [String] = []
    for batch in batches {
      switch batch {
      case .key(let key): covered.append(key)
      case .prefix(let prefix):
        let below = keys.filter { $0.utf8.starts(with: prefix.utf8) }
        #expect(below.count * 266 <= bytesMax)
        #expect(!prefix.hasSuffix(".") && !prefix.hasSuffix(" "))
        covered += below
      }
    }
    #expect(covered.sorted() == keys.sorted())
    #expect((batches == [.prefix("")]) == (bytesMax == 100_000))
  }

  @Test(arguments: [(0, 4, true), (0, 5, false), (10, 49, true), (10, 50, false)])
  func anAreaThatWasNearlyAllLeftOutIsUnchecked(equal: Int, changed: Int, isReady: Bool) {
    var tally = RehearsalTally()
    tally.add(.init(equal: equal, changed: changed), of: .get(.kv, "/v1/kv/:key"))
    tally.add(.init(equal: 1000), of: .get(.services, "/v1/catalog/nodes"))
    #expect(tally.findings.map(\.status) == (isReady ? [] : [.unknown]))
  }

  @Test(arguments: [(0, false), (2, true), (3, false)])
  func aLimitedDNSResponseMayHaveOtherInstances(limit: Int, isEqual: Bool) throws {
    var settings = DNSSettings()
    settings.aRecordLimit = limit
    let question = DNSQuestion(name: try DNSName("web.service.consul"), type: .a)
    func response(_ addresses: UInt32...) throws -> Dynamic {
      var message = try DNSMessage(DNSQuery(id: 0, flags: .response, question: question).encoded())
      message.answers = addresses.map { DNSRecord(name: question.name, type: .a, data: .address(.v4($0))) }
      return message.comparable(settings)
    }
    #expect(try response(1, 2) == response(2, 1))
    #expect(try (response(1, 2) == response(1, 3)) == isEqual)
  }
}
