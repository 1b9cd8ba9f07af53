import Testing

@testable import ProconsulDataPlane

@Suite struct RequestHeadTests {
  @Test(arguments: [
    ("DELETE", "/a?b=c", "api.example:80", true), ("GET", "/", "[::1]:80", true), ("GET", "/", "", true),
    ("delete", "/", "a", false), ("CONNECT", "/", "a", false), ("GET", "/a#b", "a", false),
    ("GET", "/a?b#c", "a", false),
    ("GET", "/", "a/b", false), ("GET", "/", "a?b", false), ("GET", "/", "a@b", false), ("GET", "/", "a\\b", false),
  ])
  func onlyWhatEveryServiceReadsAlikeIsForwarded(method: String, target: String, host: String, isForwarded: Bool) {
    #expect(Head(method, target, authority: host).isWellFormedRequest == isForwarded)
  }

  @Test func trailersCannotStandInForHeaders() {
    let request = Head("PUT", "/", authority: "a", ["x-role": "guest"])
    request.reservedNames = ["x-claims"]
    var trailers: Headers = [
      "x-forwarded-client-cert": "a", "x-role": "admin", "x-claims": "a", "cookie": "a", "x-checksum": "1",
    ]
    request.removeImitations(from: &trailers)
    #expect(trailers.fields.map(\.name) == ["x-checksum"])
  }
}
