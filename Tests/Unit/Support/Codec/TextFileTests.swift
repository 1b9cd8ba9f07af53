import Testing

@testable import Model
@testable import ProconsulCodec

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
      Array(text.utf8), [0xEF, 0xBB, 0xBF] + Array(text.utf8), Array(text.utf8) + [0, 0],
      [0xFF, 0xFE] + Self.utf16(text, isBigEndian: false), [0xFE, 0xFF] + Self.utf16(text, isBigEndian: true),
      [0xFF, 0xFE] + Self.utf16(text, isBigEndian: false) + [0],
      [0xFF, 0xFE] + Self.utf16(text, isBigEndian: false) + [0, 0],
    ] {
      #expect(try TextFile.string(bytes) == text)
    }
    #expect(try TextFile.utf8([]) == [] && TextFile.utf8([0xEF, 0xBB, 0xBF]) == [] && TextFile.utf8([0]) == [])
  }

  @Test func whatIsAmbiguousIsRefusedWithItsCause() {
    let cases: [([UInt8], TextFile.Problem)] = [
      (Self.utf16("key", isBigEndian: false), .unmarkedUTF16), (Self.utf16("key", isBigEndian: true), .unmarkedUTF16),
      ([0xFF, 0xFE, 0, 0, 0x61, 0, 0, 0], .utf32),
      (Array("a\nb\ncaf".utf8) + [0xE9, 0x0A], .notUTF8(byte: 0xE9, line: 3)),
      (Array("a\n".utf8) + [0] + Array("b".utf8), .nullCharacter(line: 2)),
      ([0xFF, 0xFE, 0x61, 0, 0x0A, 0, 0x00, 0xD8], .damagedUTF16(line: 2)),
      ([0xFF, 0xFE, 0x61, 0, 0x62], .damagedUTF16(line: 1)),
    ]
    for (bytes, problem) in cases {
      #expect(throws: problem) { try TextFile.utf8(bytes) }
    }
  }
}
