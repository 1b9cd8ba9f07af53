import Model
import Testing

@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

@Test(arguments: [
  ("5s", "Invalid Session TTL '5000000000', must be between [10s=24h0m0s]"),
  ("86401s", "Invalid Session TTL '86401000000000', must be between [10s=24h0m0s]"),
  ("-30s", "Invalid Session TTL '-30000000000', must be between [10s=24h0m0s]"),
  ("soon", "Session TTL 'soon' invalid: time: invalid duration \"soon\""),
  ("30", "Session TTL '30' invalid: time: missing unit in duration \"30\""),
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
