import Model
import Testing

@testable import ProconsulCLI

@Suite struct RecentLinesTests {
  private func selected(_ text: String, bytesMax: Int = 1000, pieceSize: Int = 7) throws -> String {
    var lines = RecentLines(since: try #require(Timestamp("2026-01-01T12:00:00Z")), bytesMax: bytesMax)
    let bytes = Array(text.utf8)
    for start in stride(from: 0, to: bytes.count, by: pieceSize) { lines.add(bytes[start...].prefix(pieceSize)) }
    lines.endFile()
    return String(decoding: lines.bytes, as: UTF8.self)
  }

  @Test func linesAreSelectedByTheirTimeInAnyZoneAndFormat() throws {
    let old = "no time\n2026-01-01T12:59:59.000+0100 a\n  continued\n{\"@timestamp\":\"2026-01-01T11:00:00.000000Z\"}\n"
    let new =
      "2026-01-01T07:00:00.000-0500 b\n  continued\n{\"@level\":\"info\",\"@timestamp\":\"2026-01-01T13:00:00.5+01:00\"}\n"
    #expect(try selected(old + new) == new)
    #expect(try selected(new + old.dropFirst(8) + "2026-01-01T12:00:00Z cut") == new + "2026-01-01T12:00:00Z cut\n")
  }

  @Test func theNewestWholeLinesFitTheLimit() throws {
    let lines = (10..<60).map { "2026-01-01T12:00:\($0)Z\n" }
    #expect(try selected(lines.joined(), bytesMax: 50) == lines.suffix(2).joined())
  }
}
