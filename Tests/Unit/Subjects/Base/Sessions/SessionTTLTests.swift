import Model
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

@Test(arguments: [
  ("5s", "Invalid Session TTL 5s: use a value from 10s to 24h0m0s"),
  ("86401s", "Invalid Session TTL 24h0m1s: use a value from 10s to 24h0m0s"),
  ("-30s", "Invalid Session TTL -30s: use a value from 10s to 24h0m0s"),
  ("soon", "TTL 'soon' is not a duration: time: invalid duration \"soon\""),
  ("30", "TTL '30' is not a duration: time: missing unit in duration \"30\""),
])
func sessionTTLsOutsideTheBoundsAreRefused(ttl: String, problem: String) {
  #expect(throws: ServerError.invalid(problem)) {
    try SessionCreate.checkTTL(ttl, minimum: .seconds(10))
  }
}

@Test(arguments: ["", "0s", "10s", "24h"])
func sessionTTLsWithinTheBoundsAreAccepted(ttl: String) throws {
  try SessionCreate.checkTTL(ttl, minimum: .seconds(10))
}
