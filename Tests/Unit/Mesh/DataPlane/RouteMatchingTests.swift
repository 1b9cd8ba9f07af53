import Model
import Testing

@testable import ProconsulDataPlane

@Suite struct RouteMatchingTests {
  @Test(arguments: [
    (#"{"PathExact":"/Shop/cart"}"#, true), (#"{"PathPrefix":"/shop"}"#, false),
    (#"{"PathPrefix":"/shop","CaseInsensitive":true}"#, true), (#"{"PathRegex":"/Shop|/x"}"#, false),
    (#"{"PathRegex":"/S.*t"}"#, true), (#"{"Methods":["PUT"]}"#, false),
    (#"{"QueryParam":[{"Name":"b","Exact":"2"}]}"#, true),
    (#"{"QueryParam":[{"Name":"c","Present":true}]}"#, false), (#"{"Header":[{"Name":"Host","Suffix":".com"}]}"#, true),
    (#"{"Header":[{"Name":"x","Present":true,"Invert":true}]}"#, true),
  ])
  func routesMatchRequests(match: String, isMatch: Bool) throws {
    let request = Head("GET", "/Shop/cart?a&b=2", authority: "example.com")
    #expect(try RequestMatcher(ServiceRouteHTTPMatch(json: match.utf8)).matches(request) == isMatch)
  }

  @Test func theMostSpecificHostWins() {
    let found = ["*", "web.*", "*.com", "*.example.com", "web.example.com"].compactMap {
      domainSpecificity(of: $0, for: "web.example.com")
    }
    #expect(Set(found).count == 5 && found == found.sorted())
    #expect(domainSpecificity(of: "*.example.com", for: "example.com") == nil)
  }
}
