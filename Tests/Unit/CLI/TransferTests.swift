import ConsulClient
import Model
import Testing

@testable import ProconsulCLI

@Suite("What an import reads")
struct TransferTests {
  private func pairs(_ text: String) throws -> [KVPair] { try KVTransfer.pairs(in: text.wireBytes, below: "") }

  @Test("A response of /v1/kv/?recurse is a valid export")
  func answer() throws {
    let text = """
      [{"LockIndex":1,"Key":"a","Flags":42,"Value":"eA==","Session":"s","CreateIndex":2,"ModifyIndex":3},
       {"LockIndex":0,"Key":"empty","Flags":0,"Value":null,"CreateIndex":2,"ModifyIndex":3},
       {"KEY":"folder/"}]
      """
    #expect(
      try pairs(text) == [KVPair(key: "a", value: [0x78], flags: 42), KVPair(key: "empty"), KVPair(key: "folder/")])
  }

  @Test(
    "An invalid entry rejects the whole file and is reported with the cause",
    arguments: [
      (
        #"[{"key":"good","value":"eA=="},{"key":"a","value":5432}]"#,
        "Cannot unmarshal data: 'Entry.value' must be text, not a number in entry 1 "
          + #"(key "a")"#
      ),
      (
        #"[{"Key":"a","flags":"1","value":"eA=="}]"#,
        "Cannot unmarshal data: 'Entry.flags' must be a whole number from 0, not text in entry 0 "
          + #"(key "a")"#
      ),
      (
        #"[{"key":"a","val":"eA=="}]"#, #"Cannot unmarshal data: unknown field "val" and no value in entry 0 (key "a")"#
      ),
      (#"[{"value":"eA=="}]"#, "Cannot unmarshal data: no key in entry 0"),
      ("[null]", "Cannot unmarshal data: null instead of an object in entry 0"),
      (#"{"key":"a","value":"eA=="}"#, "Cannot unmarshal data: expected a list of entries"),
      (
        "[\n{\"key\":\"a\",\n\"value\":x}]",
        "Cannot unmarshal data: invalid character 'x' looking for beginning of value (line 3)"
      ),
    ])
  func refusal(text: String, problem: String) {
    let error = #expect(throws: CommandFailure.self) { try pairs(text) }
    #expect(error?.text == problem)
  }

  @Test("Keys that are not UTF-8 survive a round trip, and ambiguous ones are rejected")
  func foreignKeys() throws {
    let keys = [String(wire: [0x6C, 0xE9]), String(wire: [0x6C, 0xE8]), "lé", String(wire: "l\u{10FFE9}".utf8)]
    let exported = KVTransfer.text(of: keys.map { KVPair(key: $0, value: [1]) })
    #expect(exported.contains(#""key": "l\ufffd""#) && exported.contains(#""KeyBase64": "bOk=""#))
    #expect(try pairs(exported).map(\.key) == keys)
    #expect(throws: CommandFailure.self) {
      try pairs(#"[{"key":"l\ufffd","value":"eA=="},{"key":"l\ufffd","value":"eQ=="}]"#)
    }
  }

  @Test("Arguments that are not UTF-8 are sent and printed unchanged")
  func words() async {
    let captured = CapturedConsole()
    captured.console.out(String(wire: [0x6C, 0xE9]))
    #expect(captured.bytes == [0x6C, 0xE9, 0x0A])
  }
}
