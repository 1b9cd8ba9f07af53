import Model
import NIOCore

/// What routes do to the headers of a message, in order.
struct HeaderChanges {
  private var steps: [(name: String, value: String?, replaces: Bool)] = []

  /// - Parameter problem: hears of changes that are left out.
  init(_ layers: [HTTPHeaderModifiers?], problem: (String) -> Void) {
    func take(_ name: String, _ value: String?, replaces: Bool) {
      let name = name.asciiLowercased
      guard name.isToken, !Headers.isOfTransport(name), value?.isFieldValue != false else {
        return problem("header \(name.goQuoted) cannot be changed that way")
      }
      if let value, Template(value).hasVariables { problem("header \(name): Envoy's variables are not replaced") }
      steps.append((name, value, replaces))
    }
    for case let layer? in layers {
      for name in layer.remove { take(name, nil, replaces: true) }
      for entry in layer.set { take(entry.key, entry.value, replaces: true) }
      for entry in layer.add { take(entry.key, entry.value, replaces: false) }
    }
  }

  func apply(to head: Head) {
    for (name, value, replaces) in steps {
      if replaces { head.headers[name] = nil }
      if let value { head.headers.add(name, value) }
    }
  }
}

/// When a route wants a request tried again (Envoy documentation, "x-envoy-retry-on").
struct RetryPolicy {
  let count: Int
  private let reasons: Set<String>
  private let statuses: [UInt32]

  private static let grpcReasons = [
    "1": "cancelled", "4": "deadline-exceeded", "8": "resource-exhausted", "13": "internal", "14": "unavailable",
  ]

  init(_ handling: ServiceRouteDestination) {
    reasons = Set(handling.retryOn + (handling.retryOnConnectFailure ? ["connect-failure"] : []))
    statuses = handling.retryOnStatusCodes
    count = reasons.isEmpty && statuses.isEmpty ? 0 : max(Int(handling.numRetries), 1)
  }

  func covers(_ failure: Failure) -> Bool {
    guard [.connect, .refused, .stale, .reset, .timeout].contains(failure) else { return false }
    return !reasons.isDisjoint(with: ["5xx", "gateway-error", "reset"])
      || (failure == .connect && reasons.contains("connect-failure"))
      || (failure == .refused && reasons.contains("refused-stream"))
  }

  func covers(_ response: Head) -> Bool {
    let status = response.status
    return statuses.contains(UInt32(clamping: status)) || (status >= 500 && reasons.contains("5xx"))
      || ((502...504).contains(status) && reasons.contains("gateway-error"))
      || (status == 409 && reasons.contains("retriable-4xx"))
      || response.headers["grpc-status"].flatMap { Self.grpcReasons[$0] }.map(reasons.contains) == true
  }
}

/// Keeps retries from multiplying the load on a service that is in trouble: each request earns a fifth of one.
struct RetryBudget {
  private static let price = 5
  private static let balanceMax = 100 * price
  private var balance = balanceMax

  mutating func earn() { balance = min(balance + 1, Self.balanceMax) }

  mutating func spend() -> Bool {
    guard balance >= Self.price else { return false }
    balance -= Self.price
    return true
  }
}

extension [HashPolicy] {
  /// What decides the instance of a request, and the cookie that makes the caller's next one go the same way.
  func hash(of request: Head, source: String) -> (hash: UInt64?, cookie: String?) {
    var (values, cookie) = ([String](), String?.none)
    for policy in self {
      var value: String? =
        switch policy.field {
        case "header": request.value(policy.fieldValue.asciiLowercased)
        case "query_parameter": request.parameter(policy.fieldValue)
        case "cookie": request.cookie(policy.fieldValue)
        default: policy.sourceIP ? source : nil
        }
      if value == nil, policy.field == "cookie", let config = policy.cookieConfig, config.session || config.ttl > .zero
      {
        let fresh = String(UInt64.random(in: 0 ... .max), radix: 16)
        let lifetime = config.session ? "" : "; Max-Age=\(Int(config.ttl.inSeconds))"
        let text =
          "\(policy.fieldValue)=\(fresh)\(lifetime)\(config.path.isEmpty ? "" : "; Path=\(config.path)"); HttpOnly"
        if text.isFieldValue { (value, cookie) = (fresh, text) }
      }
      if let value { values.append(value) }
      if policy.terminal, !values.isEmpty { break }
    }
    return (values.isEmpty ? nil : stableHash(values.joined(separator: "\n")), cookie)
  }
}

extension GoDuration {
  /// As a time limit: `usual` for zero, and none below it. Longer than a year counts as a year, so that sums cannot overflow.
  func limit(usual: TimeAmount) -> TimeAmount {
    self == .zero ? usual : self < .zero ? .unlimited : min(.nanoseconds(nanoseconds), .unlimited)
  }
}

extension TimeAmount {
  static var unlimited: TimeAmount { .hours(365 * 24) }
  var seconds: Double { Double(nanoseconds) / 1e9 }
}
