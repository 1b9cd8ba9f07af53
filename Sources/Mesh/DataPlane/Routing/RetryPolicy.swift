import Model

/// When a route retries a request. The conditions are those of Envoy's `x-envoy-retry-on`.
struct RetryPolicy {
  /// How often a request that no instance has processed is retried, whatever its route says.
  static let transparentRetriesMax = 2

  private static let conditionsByGRPCStatus = [
    "1": "cancelled", "4": "deadline-exceeded", "8": "resource-exhausted", "13": "internal", "14": "unavailable",
  ]

  let maxRetries: Int
  private let conditions: Set<String>
  private let statuses: [UInt32]

  init(_ handling: ServiceRouteDestination) {
    conditions = Set(handling.retryOn + (handling.retryOnConnectFailure ? ["connect-failure"] : []))
    statuses = handling.retryOnStatusCodes
    maxRetries = conditions.isEmpty && statuses.isEmpty ? 0 : max(Int(handling.numRetries), 1)
  }

  /// Whether a retry cannot repeat a side effect.
  static func isTransparent(_ failure: Failure, method: String) -> Bool {
    switch failure {
    case .connectFailure, .refusedStream: true
    case .staleConnection: method == "GET" || method == "HEAD" || method == "OPTIONS"
    default: false
    }
  }

  func covers(_ failure: Failure) -> Bool {
    let coversNoResponse = !conditions.isDisjoint(with: ["5xx", "gateway-error", "reset"])
    return switch failure {
    case .connectFailure: coversNoResponse || conditions.contains("connect-failure")
    case .refusedStream: coversNoResponse || conditions.contains("refused-stream")
    case .staleConnection, .reset, .malformedResponse, .timeout: coversNoResponse
    default: false
    }
  }

  func covers(_ response: Head) -> Bool {
    let status = response.status
    // Another try would only add to the load that a rate limit is shedding.
    if response.headers["x-envoy-ratelimited"] != nil { return conditions.contains("envoy-ratelimited") }
    if statuses.contains(UInt32(clamping: status)) { return true }
    if status >= 500, conditions.contains("5xx") { return true }
    if (502...504).contains(status), conditions.contains("gateway-error") { return true }
    if status == 409, conditions.contains("retriable-4xx") { return true }
    guard let grpcStatus = response.headers["grpc-status"], let condition = Self.conditionsByGRPCStatus[grpcStatus]
    else { return false }
    return conditions.contains(condition)
  }
}
