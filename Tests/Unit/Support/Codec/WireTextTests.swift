import Testing

@testable import Model
@testable import ProconsulCodec

@Suite struct WireTextTests {
  /// UTF-8, Latin-1, cut characters, surrogates, overlong forms, the private characters that marks are made of, and nothing.
  static let texts: [[UInt8]] = [
    [], Array("plain".utf8), Array("日本 é 😀".utf8), [0x6C, 0xE9], [0xE9], [0xC3], [0xC3, 0x28], [0xE2, 0x82],
    [0xED, 0xA0, 0x80],
    [0xC0, 0x80], [0xF4, 0x8F, 0xBF, 0xA9], [0xF4, 0x8F, 0xBF], [0xF4, 0x90, 0x80, 0x80], [0xF4, 0x80, 0x80, 0x80],
    [0xFF, 0xFE, 0x00],
    Array(0x00...0xFF),
  ]

  @Test(arguments: texts) func bytesComeBackAsTheyWere(bytes: [UInt8]) {
    #expect(String(wire: bytes).wireBytes == bytes)
    var writer = MessagePackWriter()
    writer.string(String(wire: bytes))
    writer.bytes.withUnsafeBytes {
      var reader = MessagePackReader($0)
      #expect((try? reader.string())?.wireBytes == bytes)
    }
  }

  @Test func noTwoTextsBecomeTheSame() {
    #expect(Set(Self.texts.map { String(wire: $0) }).count == Self.texts.count)
  }

  /// Go's encoder writes one U+FFFD for each such byte.
  @Test(arguments: [
    ([0x6C, 0xE9], #""l\ufffd""#), ([0xE2, 0x82, 0x41], #""\ufffd\ufffdA""#), ([0xC3, 0xA9], "\"é\""),
    ([0xF4, 0x8F, 0xBF, 0xA9, 0xFF], "\"\u{10FFE9}\\ufffd\""), ([0xF4, 0x80, 0x80, 0x80], "\"\u{100000}\""),
  ])
  func jsonShowsBytesThatAreNotUTF8AsReplaced(bytes: [UInt8], json: String) {
    var writer = JSONWriter()
    writer.string(String(wire: bytes))
    #expect(writer.finish() == Array(json.utf8))
  }

  @Test func jsonTextsAreUTF8() throws {
    let latin = try Dynamic(json: [0x22, 0xE9, 0x62, 0x22])
    #expect(latin.string == "\u{FFFD}b")
    let escaped = try Dynamic(json: Array(#""\udbff\udfe9""#.utf8))
    #expect(escaped.string?.wireBytes == Array("\u{10FFE9}".utf8))
  }

  @Test func aKeyThatJSONCannotShowHasItsBytesBesideIt() {
    var entry = KVEntry()
    var writer = JSONWriter()
    entry.key = String(wire: [0x6C, 0xE9])
    Row(entry).encodeAnswer(&writer)
    let text = String(decoding: writer.finish(), as: UTF8.self)
    #expect(
      text.hasPrefix(#"{"LockIndex":0,"Key":"l\ufffd""#) && text.hasSuffix(#""ModifyIndex":0,"KeyBase64":"bOk="}"#))
    writer.clear()
    entry.key = "plain"
    Row(entry).encodeAnswer(&writer)
    #expect(writer.finish() == Array(entry.json.utf8))
  }

  @Test func mapsTellKeysApartThatLookTheSame() {
    let map: StringMap = ["\u{E9}": "1", "e\u{301}": "2"]
    #expect(map.count == 2 && map["\u{E9}"] == "1" && map["e\u{301}"] == "2")
  }
}
