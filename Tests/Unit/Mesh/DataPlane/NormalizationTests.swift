import Model
import Testing

@testable import ProconsulDataPlane

@Suite struct NormalizationTests {
  @Test(
    arguments: [
      ("/a/b.c", "/a/b.c"), ("/a/../b", "/b"), ("/../../b", "/b"), ("/a/%2e%2E/b", "/b"), ("/a/.", "/a/"),
      ("/a/..", "/"),
      (#"/a\..\b"#, "/b"), ("/%61dmin", "/admin"), ("/a%2Fb", "/a%2Fb"), ("/a//b", "/a//b"), ("/%%32%65", "/%252e"),
      ("/.well-known", "/.well-known"), ("/a%00", nil), ("/x/..;/admin", "/admin"), ("/x/%2e%2e;a=b/admin", "/admin"),
      ("/.;/admin", "/admin"), ("/a;b/...;/c", "/a;b/...;/c"),
    ] as [(String, String?)])
  func pathsAreNormalized(written: String, normalized: String?) {
    let request = Head("GET", written, authority: "a")
    #expect((RequestNormalization().normalize(request) == .accept ? request.path : nil) == normalized)
  }

  @Test(arguments: [
    (#"{"MergeSlashes":true}"#, RequestNormalization.Outcome.accept, "/a%2f..%2fb"),
    (#"{"PathWithEscapedSlashesAction":"UNESCAPE_AND_FORWARD"}"#, .accept, "//b"),
    (#"{"PathWithEscapedSlashesAction":"UNESCAPE_AND_REDIRECT"}"#, .redirect, "/b"),
    (#"{"PathWithEscapedSlashesAction":"REJECT_REQUEST"}"#, .reject, "//a%2f..%2fb"),
    (#"{"HeadersWithUnderscoresAction":"REJECT_REQUEST"}"#, .reject, "//a%2f..%2fb"),
  ])
  func theMeshEntryDecidesAboutSlashesAndUnderscores(
    settings: String, outcome: RequestNormalization.Outcome, path: String
  ) throws {
    let request = Head("GET", "//a%2f..%2fb", authority: "a", ["x_y": "1"])
    #expect(try RequestNormalization(json: settings.utf8).normalize(request) == outcome)
    #expect(request.path == path)
  }

  @Test(arguments: [
    ("/a/..%2fb", "", false), ("/a%2F..", "", false), ("/a/%2e%2e%5Cb", "", false), ("/a/..%3b/b", "", false),
    ("/a%2f./b", "", false), ("/a%2Fb", "", true), ("/a..%2f..b", "", true), ("/a/..%2fb", "KEEP_UNCHANGED", true),
    ("/a/..%3b/b", "KEEP_UNCHANGED", false), ("/a/..%2fb", "UNESCAPE_AND_FORWARD", true),
  ])
  func hiddenDotSegmentsAreRefusedWherePathsDecide(path: String, action: String, passes: Bool) {
    var normalization = RequestNormalization()
    normalization.pathWithEscapedSlashesAction = action
    #expect(
      (normalization.normalize(Head("GET", path, authority: "a"), rejectsHiddenDotSegments: true) == .accept) == passes)
    #expect(normalization.normalize(Head("GET", path, authority: "a")) == .accept)
  }
}
