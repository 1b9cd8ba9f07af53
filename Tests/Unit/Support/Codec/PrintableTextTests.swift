import Model
import Testing

@Test(arguments: [
  ("", ""), ("web-1 Käse 日本 👩‍👩‍👧", "web-1 Käse 日本 👩‍👩‍👧"), ("a\\n\"b\"", "a\\n\"b\""),
  ("a\nb\r\nc\td", "a\\nb\\r\\nc\\td"), ("\u{1B}[31mred\u{7}\u{0}", "\\u001b[31mred\\u0007\\u0000"),
  ("\u{7F}\u{9B}2J\u{85}", "\\u007f\\u009b2J\\u0085"), ("\u{2028}\u{2029}", "\\u2028\\u2029"),
  ("user\u{202E}txt\u{2066}\u{200F}\u{FEFF}", "user\\u202etxt\\u2066\\u200f\\ufeff"), ("\u{E0041}", "\\udb40\\udc41"),
])
func charactersThatActAreEscaped(text: String, shown: String) {
  #expect(text.printable() == shown)
  #expect(shown.printable() == shown)
}

@Test func linesAndTabsStayWhereTheyAreMeant() {
  #expect("a\tb\nc\u{1B}\r\n".printable(lineBreaks: true, tabs: true) == "a\tb\nc\\u001b\\r\n")
  #expect("a\tb\nc".printable(tabs: true) == "a\tb\\nc")
}
