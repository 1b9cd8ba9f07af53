import Model
import Testing

@testable import ProconsulChecks

@Suite struct ExpectedResponseTests {
  @Test(arguments: [
    ([], 204, true, CheckStatus.passing), ([], 200, false, .critical), ([], 429, false, .warning),
    ([], 401, true, .critical),
    ([401], 401, true, .passing), ([401], 401, false, .critical), ([401], 200, true, .critical),
    ([401], 429, true, .warning),
    ([200, 429], 429, true, .passing),
  ])
  func aCheckPassesWithAnExpectedStatusAndTheText(codes: [Int], code: Int, hasText: Bool, status: CheckStatus) {
    #expect(ExpectedResponse(codes: codes, text: "ok").judge(code: code, hasText: hasText).status == status)
  }

  @Test(arguments: 1...9) func aTextIsFoundHoweverTheBodyIsSplit(size: Int) {
    let body = Array("a\"up\"up\":tru\"up\":true}".utf8)
    var searches = [TextSearch("\"up\":true"), TextSearch("\"up\":false")]
    for start in stride(from: 0, to: body.count, by: size) {
      for place in searches.indices { searches[place].feed(body[start...].prefix(size)) }
    }
    #expect(searches.map(\.isFound) == [true, false])
  }
}
