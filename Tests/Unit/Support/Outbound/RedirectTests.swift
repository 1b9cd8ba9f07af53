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

  @Test func otherResponsesAreFinal() {
    #expect(redirect(201, to: "/two") == nil)
    #expect(redirect(307, to: "/two", follows: false) == nil)
    #expect(redirect(307, to: "http+unix://%2Frun%2Fsome.sock/") == nil)
  }
}
