import Basics
import Testing

@testable import ProconsulOutbound

struct RedirectTests {
  private func redirect(_ status: Int, to location: String, follows: Bool = true) -> OutboundRequest? {
    var request = OutboundRequest(.post, "https://a.test/hooks/one?x=1")
    request.headers = [("Authorization", "secret"), ("X-Index", "7")]
    request.body = [1]
    request.route.followsRedirects = follows
    var response = OutboundResponse(status: status, body: [])
    response.location = location
    return request.redirected(by: response)
  }

  @Test(arguments: [(301, "GET", 0), (302, "GET", 0), (303, "GET", 0), (307, "POST", 1), (308, "POST", 1)])
  func onlySomeRedirectsKeepTheMethodAndTheBody(status: Int, method: String, size: Int) throws {
    let next = try #require(redirect(status, to: "../two"))
    #expect(next.url == "https://a.test/two" && next.method.rawValue == method && next.body.count == size)
    #expect(next.headers.map(\.name) == ["Authorization", "X-Index"])
  }

  @Test(arguments: ["https://b.test/", "http://a.test/", "https://a.test:444/"])
  func anotherServerGetsNoCredentials(location: String) {
    #expect(redirect(307, to: location)?.headers.map(\.name) == ["X-Index"])
  }

  @Test(arguments: [
    ("/status", "http://u@h:1/status"), ("next", "http://u@h:1/a/next"), ("../up", "http://u@h:1/up"),
    ("?q", "http://u@h:1/a/b?q"), ("./c/./d/..", "http://u@h:1/a/c/"), ("../../../..", "http://u@h:1/"),
    ("#part", "http://u@h:1/a/b?c"), ("/x?u=http://z/../", "http://u@h:1/x?u=http://z/../"),
    ("/a%2Fb|c//[d]/100%?e=%20 é#f", "http://u@h:1/a%2Fb|c//[d]/100%?e=%20 é"), ("//other/x", "http://other/x"),
    ("HTTPS://far:2", "https://far:2"), ("http://[::1]:2/a/../b", "http://[::1]:2/b"), ("mailto:a", nil),
    ("http:a", nil),
  ])
  func locationsAreResolvedAndKeepTheirEscapes(location: String, expected: String?) {
    #expect(WebAddress("http://u@h:1/a/b?c")?.following(location)?.address.text == expected)
  }

  @Test(
    arguments: [
      ("https://h", "h", 443), ("HTTP://u:p@ss@h:/?a@b", "h", 80), ("http://::1:2/", "::1", 2),
      ("http://[::1]", "::1", 80),
      ("http://[fe80::1%25lo]:3", "fe80::1%lo", 3), ("http+unix://%2Fa%25.sock/", "%2Fa%25.sock", 80),
      ("http://h:82OO", nil, nil), ("http://h:65536", nil, nil), ("http://:80", nil, nil), ("h/?u=http://z", nil, nil),
    ] as [(String, String?, Int?)])
  func aURLNeedsAHostAndAValidPort(text: String, host: String?, port: Int?) {
    #expect(WebAddress(text)?.host == host && WebAddress(text)?.port == port)
  }

  @Test func otherResponsesAreFinal() {
    #expect(redirect(201, to: "/two") == nil)
    #expect(redirect(307, to: "/two", follows: false) == nil)
    #expect(redirect(307, to: "http+unix://%2Frun%2Fsome.sock/") == nil)
  }
}
