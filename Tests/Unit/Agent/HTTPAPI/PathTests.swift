import Basics
import Model
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes

@Suite struct PathTests {
  @Test(arguments: [
    ("/v1/kv/a", "/v1/kv/a"), ("/v1/kv//a", "/v1/kv/a"), ("/v1/kv/a/../b", "/v1/kv/b"),
    ("/v1/kv/a/./b/", "/v1/kv/a/b/"),
    ("/v1/kv/..", "/v1"), ("//v1/kv/a", "/v1/kv/a"), ("/../..", "/"), ("/v1/kv/b/.", "/v1/kv/b"), ("/", "/"),
  ])
  func cleaning(_ path: String, _ cleaned: String) {
    #expect(RequestPath.clean(path) == cleaned)
    let isDirty = Array(path.utf8).withUnsafeBytes { PathShape($0).needsCleaning }
    #expect(isDirty == (path != cleaned))
  }

  @Test(arguments: [
    "/v1/kv/...", "/v1/kv/.a", "/v1/kv/..a", "/v1/kv/a.", "/v1/kv/a/", "/v1/kv/a%2F%2Fb", "/v1/kv/%2E%2E/b",
  ])
  func whatLooksLikeDotsIsLeftAlone(_ path: String) {
    #expect(Array(path.utf8).withUnsafeBytes { !PathShape($0).needsCleaning })
  }

  @Test(arguments: ["/a%", "/a%1", "/a%zz", "/%G0"])
  func brokenEscapesAreSeen(_ path: String) {
    #expect(Array(path.utf8).withUnsafeBytes { PathShape($0).isMalformed })
  }

  @Test(arguments: [
    ("with%20space", "with space"), ("with+plus", "with+plus"), ("%E6%97%A5", "日"), ("per%25cent", "per%cent"),
    ("a%2fb", "a/b"), ("", ""),
  ])
  func escapesInPaths(_ text: String, _ expected: String) {
    #expect(Array(text.utf8).withUnsafeBytes { PercentEncoding.decode($0) } == expected)
  }

  @Test func bytesThatAreNotUTF8StayWhatTheyAre() throws {
    let latin = try #require(Array("latin%E9%C3%28".utf8).withUnsafeBytes { PercentEncoding.decode($0) })
    #expect(latin.wireBytes == Array("latin".utf8) + [0xE9, 0xC3, 0x28])
    #expect(RequestPath.isPrintable(latin))
    #expect(PercentEncoding.encode(latin.wireBytes, spaceIsPlus: true) == "latin%E9%C3%28")
  }

  @Test(arguments: [
    "a\u{0}b", "a\nb", "a\tb", "\u{7}", "wide\u{200B}space", "nbsp\u{A0}", "\u{7F}", "a\u{2028}b", "\u{202E}x",
  ])
  func charactersWithoutInkAreNotPrintable(_ text: String) {
    #expect(!RequestPath.isPrintable(text))
  }

  @Test(arguments: ["plain", "with space", "日本/é", "😀", "a;b=c,d:e@f!$", "\u{FFFD}"])
  func lettersMarksAndSymbolsArePrintable(_ text: String) {
    #expect(RequestPath.isPrintable(text))
  }

  private func parameters(_ text: String) -> QueryParameters? {
    Array(text.utf8).withUnsafeBytes { QueryParameters($0) }
  }

  @Test func parametersKeepTheirOrderAndRepetitions() throws {
    let query = try #require(parameters("a=1&b&a=2&c=x+y%26z&&d="))
    #expect(query["a"] == "1")
    #expect(query.all("a") == ["1", "2"])
    #expect(query["b"] == "")
    #expect(query.has("b"))
    #expect(query["c"] == "x y&z")
    #expect(query["d"] == "")
    #expect(!query.has("e"))
  }

  @Test(arguments: ["%zz", "a=%1", "a;b", "a=1;b=2"])
  func brokenQueriesAreNone(_ text: String) {
    #expect(parameters(text) == nil)
  }

  @Test func tokensAreHiddenFromLogs() {
    #expect(RequestTrace.withoutSecret("/v1/kv/a?raw&token=secret&x=1") == "/v1/kv/a?raw&token=<hidden>&x=1")
    #expect(RequestTrace.withoutSecret("/v1/kv/token=a") == "/v1/kv/token=a")
    let spellings = [
      "token=s3cret", "%74oken=s3cret", "%74%6f%6B%65%6e=s3cret", "raw&toke%6E=s3cret", "Token=s3cret",
      "token=%733cret",
      "token=a&token=s3cret", "a=1&&token=s3cret&b", "x%zz=s3cret", "a;token=s3cret",
    ]
    for query in spellings {
      let shown = RequestTrace.withoutSecret("/v1/kv/a?" + query)
      #expect(!shown.contains("3cret") && shown.contains("<hidden>"), "\(query): \(shown)")
    }
    #expect(RequestTrace.withoutSecret("/v1/kv/a?wait=1s&x=a%20b&recurse") == "/v1/kv/a?wait=1s&x=a%20b&recurse")
  }
}
