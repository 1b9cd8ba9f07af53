import Basics
import Testing

@Suite struct HexadecimalTests {
  @Test func bytesAreTwoDigitsEach() { #expect(Hexadecimal.text([0x00, 0x0A, 0x9F, 0xFF]) == "000a9fff") }

  @Test func digitsOfBothCasesAreNumbersAndNothingElseIs() {
    let digits = Array("0123456789abcdef".utf8)
    for byte in UInt8.min...UInt8.max {
      let lower = (UInt8(ascii: "A")...UInt8(ascii: "F")).contains(byte) ? byte + 32 : byte
      #expect(Hexadecimal.value(byte) == digits.firstIndex(of: lower).map { UInt8($0) }, "\(byte)")
    }
    #expect((UInt8(0)..<16).map(Hexadecimal.digit) == digits)
  }
}

@Suite struct PercentEncodingTests {
  @Test(arguments: [
    ("", "", ""), ("aZ09-._~", "aZ09-._~", "aZ09-._~"), ("a b", "a%20b", "a+b"), ("a+b", "a%2Bb", "a%2Bb"),
    ("/?&=%", "%2F%3F%26%3D%25", "%2F%3F%26%3D%25"), ("é\n", "%C3%A9%0A", "%C3%A9%0A"),
  ])
  func whatMayMeanSomethingIsEncoded(text: String, encoded: String, inQuery: String) {
    #expect(PercentEncoding.encode(text.utf8) == encoded)
    #expect(PercentEncoding.encode(text.utf8, spaceIsPlus: true) == inQuery)
    #expect(PercentEncoding.bytes(of: encoded.utf8) == Array(text.utf8))
    #expect(PercentEncoding.bytes(of: inQuery.utf8, plusIsSpace: true) == Array(text.utf8))
    #expect(PercentEncoding.lenientBytes(of: encoded.utf8) == Array(text.utf8))
  }

  @Test func callersSayWhatStays() {
    #expect(PercentEncoding.encode("/a b/é".utf8) { $0 < 0x80 } == "/a b/%C3%A9")
  }

  @Test func anyByteComesBack() {
    let bytes = Array(UInt8.min...UInt8.max)
    #expect(PercentEncoding.bytes(of: PercentEncoding.encode(bytes).utf8) == bytes)
    #expect(PercentEncoding.bytes(of: "%c3%C3+".utf8) == [0xC3, 0xC3, UInt8(ascii: "+")])
  }

  @Test(arguments: [
    ("%", "%"), ("%4", "%4"), ("100%", "100%"), ("%zz", "%zz"), ("%4g%41", "%4gA"), ("%%41", "%A"), ("%+1", "%+1"),
  ])
  func damagedTextIsRefusedOrKept(text: String, kept: String) {
    #expect(PercentEncoding.bytes(of: text.utf8) == nil)
    #expect(PercentEncoding.lenientBytes(of: text.utf8) == Array(kept.utf8))
  }
}
