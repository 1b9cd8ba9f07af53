import Model
import ProconsulHCL
import Testing

/// Documents that went through web pages and word processors.
@Suite struct PastedTextTests {
  @Test(arguments: ["\u{A0}", "\u{2003}", "\u{202F}", "\u{3000}", "\u{200B}", "\u{FEFF}", "\u{2028}"])
  func `Spaces of Unicode separate tokens and stay in strings`(space: String) throws {
    let text = "meta_{\n__größe_=_1_\n__on_=_true_\n__text_=_\"a_b\"\n}".replacing("_", with: space)
    let expected: Dynamic = ["meta": ["größe": 1, "on": true, "text": .string("a\(space)b")]]
    #expect(try HCL.parse(text).plain == expected)
  }

  @Test(arguments: [
    ("key “a” {}", "At 1:5: illegal character '“' (U+201C)"),
    ("a {\n  b–c = 1\n}", "At 2:4: illegal character '–' (U+2013)"),
    ("a\u{AD}b = 1", "At 1:2: illegal character '\u{AD}' (U+00AD)"),
  ])
  func `Typographic characters do not become part of a key`(text: String, message: String) {
    let error = #expect(throws: HCLError.self) { try HCL.parse(text) }
    #expect(error?.description == message)
  }

  @Test func `A comment does not swallow lines that end with carriage returns`() throws {
    let error = #expect(throws: HCLError.self) { try HCL.parse("# note\ra = 1\r") }
    #expect(error?.reason == .carriageReturnLineEnds)
    #expect(try HCL.parse("a = 1 # note\r").plain == ["a": 1])
  }

  @Test(arguments: [
    ("{\n  \"a\": 1,\n}\n", "invalid character '}' looking for beginning of object key string (line 3)"),
    ("{x\n}\n", "invalid character 'x' looking for beginning of object key string (line 1)"),
    ("{\n  \"a\": 1", "unexpected end of JSON input (line 2)"),
  ])
  func `Errors in JSON of several lines name the line`(text: String, message: String) {
    let error = #expect(throws: HCLError.self) { try HCL.parse(text) }
    #expect(error?.description == message)
  }
}
