import Testing

@testable import ProconsulAgentConfiguration

struct EncodingTests {
  @Test func invalidUTF8IsAWarningInJSONAndAnErrorInHCL() throws {
    let bytes = Array(#"{"node_meta": {"site": "caf"#.utf8) + [0xE9] + Array(#""}}"#.utf8)
    let warnings = try ConfigurationSource(name: "a.json", format: .json, bytes: bytes).settings().warnings
    #expect(warnings == ["a.json: illegal UTF-8 encoding in line 1; save the text as UTF-8"])
    #expect(throws: ConfigurationError.self) {
      try ConfigurationSource(name: "a.hcl", format: .hcl, bytes: bytes).settings()
    }
  }
}
