import Basics
import Model

/// The result of a route's hash policies for one request.
struct Affinity {
  /// The key for consistent hashing; nil if no policy applied.
  private(set) var hash: UInt64?
  /// A `Set-Cookie` value that sends the client's next request to the same instance.
  private(set) var setCookie: String?

  init() {}

  init(_ policies: [HashPolicy], request: Head, sourceIP: String, using random: inout SeededRandom) {
    var values: [String] = []
    for policy in policies {
      if let value = Self.value(for: policy, request: request, sourceIP: sourceIP) {
        values.append(value)
      } else if let cookie = Self.generateCookie(for: policy, using: &random) {
        values.append(cookie.value)
        setCookie = cookie.header
      }
      if policy.terminal, !values.isEmpty { break }
    }
    if !values.isEmpty { hash = stableHash(values.joined(separator: "\n")) }
  }

  private static func value(for policy: HashPolicy, request: Head, sourceIP: String) -> String? {
    switch policy.field {
    case "header": request.value(policy.fieldValue.asciiLowercased)
    case "query_parameter": request.queryParameter(policy.fieldValue)
    case "cookie": request.cookie(policy.fieldValue)
    default: policy.sourceIP ? sourceIP : nil
    }
  }

  private static func generateCookie(for policy: HashPolicy, using random: inout SeededRandom)
    -> (value: String, header: String)?
  {
    guard policy.field == "cookie", let config = policy.cookieConfig, config.session || config.ttl > .zero else {
      return nil
    }
    let value = String(random.next(), radix: 16)
    var header = "\(policy.fieldValue)=\(value)"
    if !config.session { header += "; Max-Age=\(Int(config.ttl.inSeconds))" }
    if !config.path.isEmpty { header += "; Path=\(config.path)" }
    header += "; HttpOnly"
    return header.isFieldValue ? (value, header) : nil
  }
}
