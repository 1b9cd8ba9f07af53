import ConsulClient
import Testing

@testable import ProconsulCLI

@Suite struct UnifiedDiffTests {
  @Test(
    arguments: [
      ("a", "a", []), ("a", "b", ["@@ -1,1 +1,1 @@", "-a", "+b"]), (nil, "a\nb\n", ["@@ -0,0 +1,2 @@", "+a", "+b"]),
      ("a\n", "a", ["@@ -1,1 +1,1 @@", "-a", "+a", "\\ No line break at the end"]),
      ("a\r\n", "a\n", ["@@ -1,1 +1,1 @@", "-a\r", "+a"]), ("a", "\0", ["Binary values of 1 and 1 bytes differ"]),
      (
        "1\n2\n3\n4\n5\n6\n7\n8\n9\n", "0\n1\n2\n3\n4\n5\n6\n7\n8\n",
        ["@@ -1,3 +1,4 @@", "+0", " 1", " 2", " 3", "@@ -6,4 +7,3 @@", " 6", " 7", " 8", "-9"]
      ),
    ] as [(String?, String, [String])])
  func itShowsEveryDifferenceWithThreeLinesAroundIt(old: String?, new: String, expected: [String]) {
    let lines = UnifiedDiff.lines(
      from: old.map { KVPair(key: "k", text: $0) }, at: 1, to: KVPair(key: "k", text: new), at: 2)
    #expect(Array(lines.dropFirst(2)) == expected)
  }
}
