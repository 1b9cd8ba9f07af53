/// Keeps retries from multiplying the load on a struggling service: each request earns a fifth of a retry, up to 100.
struct RetryBudget {
  private static let retryCost = 5
  private static let balanceMax = 100 * retryCost
  private var balance = balanceMax

  mutating func deposit() { balance = min(balance + 1, Self.balanceMax) }

  mutating func withdraw() -> Bool {
    guard balance >= Self.retryCost else { return false }
    balance -= Self.retryCost
    return true
  }
}
