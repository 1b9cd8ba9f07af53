import ProconsulOutbound
import Testing

@Suite struct RetryRuleTests {
  @Test(
    arguments: [
      (200, nil, 1, .finish), (404, "1", 1, .finish), (503, nil, 1, .retry(after: .milliseconds(100))),
      (503, nil, 2, .retry(after: .milliseconds(200))), (503, nil, 3, .finish),
      (429, "3", 1, .retry(after: .seconds(3))),
      (429, "Thu, 01 Jan 1970 00:00:04 GMT", 1, .retry(after: .seconds(4))),
      (429, "soon", 1, .retry(after: .milliseconds(100))),
      (429, "3", 3, .hold(.seconds(3))), (429, "60", 1, .hold(.seconds(60))), (429, "86400", 1, .hold(.seconds(300))),
    ] as [(Int, String?, Int, RetryRule.Decision)])
  func aRequestIsNotRepeatedEarlierThanTheServiceAsks(
    status: Int, header: String?, attempts: Int, expected: RetryRule.Decision
  ) {
    var response = OutboundResponse(status: status, body: [])
    response.retryAfter = header
    #expect(RetryRule().decide(.success(response), attempts: attempts, now: 0) == expected)
    #expect(RetryRule.never.decide(.success(response), attempts: attempts, now: 0) == .finish)
  }

  @Test func aRequestThatMayHaveArrivedIsRepeatedOnlyIfThatIsSafe() {
    let lost = Result<OutboundResponse, OutboundFailure>.failure(OutboundFailure("EOF"))
    #expect(RetryRule().decide(lost, attempts: 1, now: 0) == .finish)
    #expect(RetryRule(repeatsUnanswered: true).decide(lost, attempts: 1, now: 0) == .retry(after: .milliseconds(100)))
  }
}
