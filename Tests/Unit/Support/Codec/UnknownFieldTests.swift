import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct UnknownFieldTests {
  /// What is noted when a record is read from MessagePack with the members of this JSON.
  private func noted<Value: Record>(_ type: Value.Type, _ json: String) throws -> String? {
    var writer = MessagePackWriter()
    try Dynamic(json: Array(json.utf8)).encode(&writer)
    return try writer.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      _ = try Value(from: &reader)
      return reader.unknownField?.description
    }
  }

  @Test(arguments: ["true", "1", "-1", "0.5", #""a""#, "[0]", #"{"A": null, "B": {"C": 1}}"#])
  func aValueIsNoted(value: String) throws {
    let json = #"{"Service": {"Weights": {"New": \#(value)}, "Later": 1}}"#
    #expect(try noted(RegisterRequest.self, json)?.hasPrefix("unknown field") == true)
    #expect(try noted(Weights.self, #"{"New": \#(value)}"#) == #"unknown field "New" in Weights"#)
  }

  @Test(arguments: ["null", "false", "0", "0.0", #""""#, "[]", "{}", #"{"A": "", "B": {"C": 0}}"#])
  func whatNobodyHasSetIsNot(value: String) throws {
    #expect(try noted(Weights.self, #"{"New": \#(value), "Passing": 2}"#) == nil)
  }

  @Test func anUnsetTimeIsNot() throws {
    var writer = MessagePackWriter()
    writer.mapHeader(1)
    writer.string("Since")
    Timestamp().encode(&writer)
    try writer.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      _ = try Weights(from: &reader)
      #expect(reader.unknownField == nil)
    }
  }

  @Test func fieldsThatChangeNoMeaningAreNot() throws {
    #expect(try noted(ACLToken.self, #"{"Type": "client", "Namespace": "default", "Partition": "default"}"#) == nil)
    #expect(try noted(ACLToken.self, #"{"Namespace": "team"}"#) == #"unknown field "Namespace" in ACLToken"#)
    #expect(try noted(KVEntry.self, #"{"Type": "client"}"#) == #"unknown field "Type" in DirEntry"#)
  }

  @Test func aLongNameIsCut() throws {
    let name = String(repeating: "x", count: 10_000)
    #expect(try #require(try noted(Weights.self, #"{"\#(name)": 1}"#)).count < 100)
  }
}
