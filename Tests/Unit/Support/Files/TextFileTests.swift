import Testing

@testable import ProconsulFiles

@Suite struct TextFileTests {
  private static func utf16(_ text: String, isBigEndian: Bool) -> [UInt8] {
    text.utf16.flatMap { unit in
      let pair = [UInt8(unit >> 8), UInt8(unit & 0xFF)]
      return isBigEndian ? pair : pair.reversed()
    }
  }

  @Test func marksAndUTF16AreReadAndLineEndsStay() throws {
    let text = "{\"é\": \"😀\"}\r\n"
    for bytes in [
      Array(text.utf8), [0xEF, 0xBB, 0xBF] + Array(text.utf8),
      [0xFF, 0xFE] + Self.utf16(text, isBigEndian: false), [0xFE, 0xFF] + Self.utf16(text, isBigEndian: true),
    ] {
      #expect(try TextFile.string(bytes) == text)
    }
    #expect(try TextFile.string([]) == "" && TextFile.string([0xEF, 0xBB, 0xBF]) == "")
  }

  @Test func whatIsAmbiguousIsRefusedWithItsCause() {
    let cases: [([UInt8], TextFile.Problem)] = [
      (Self.utf16("key", isBigEndian: false), .notText), (Self.utf16("clé", isBigEndian: true), .notText),
      ([0xFF, 0xFE, 0, 0, 0x61, 0, 0, 0], .notText), (Array("a\n\0".utf8), .notText),
      ([0xFF, 0xFE, 0x61, 0, 0x0A, 0, 0x00, 0xD8], .notText),
      (Array("a\r\n\r\ncaf".utf8) + [0xE9, 0x0A], .notUTF8(line: 3)),
    ]
    for (bytes, problem) in cases {
      #expect(throws: problem) { try TextFile.string(bytes) }
    }
  }
}
