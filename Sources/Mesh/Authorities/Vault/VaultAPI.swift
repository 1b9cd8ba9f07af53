import Model
import ProconsulCA
import ProconsulMeshRules
import ProconsulOutbound

/// A call of Vault's HTTP API.
struct VaultCall: Sendable {
  var method: OutboundRequest.Method
  /// Below `/v1/`.
  var path: String
  var body: Dynamic?
  var namespace: String
  /// Short, because a proxy may be waiting for its certificate.
  var timeout = GoDuration.seconds(5)
  /// Statuses besides those of success that are an answer.
  var accepted: Set<Int> = []

  init(_ method: OutboundRequest.Method, _ path: String, _ body: Dynamic? = nil, in namespace: String) {
    self.method = method
    self.path = path
    self.body = body
    self.namespace = namespace
  }

  func accepting(_ statuses: Int...) -> VaultCall {
    var call = self
    call.accepted = Set(statuses)
    return call
  }

  /// With time for generating an RSA key, or for changing the table of mounts.
  var patient: VaultCall {
    var call = self
    call.timeout = .seconds(30)
    return call
  }
}

/// Sends calls to Vault, and turns its failures into a cause and a remedy.
struct VaultAPI: Sendable {
  /// These statuses are safe to retry, because Vault has not executed the request. 412 comes from a standby that lags
  /// behind the active node.
  private static let retry = RetryRule(longestPause: .seconds(2)) { [412, 429].contains($0.status) }

  private let address: String
  private let transport: any ProviderTransport
  private let route: OutboundRoute
  /// The Vault namespace for calls that do not specify one.
  private let namespace: String
  /// Removed from Vault's messages, some of which repeat what was sent.
  var secrets: [String]

  init(_ options: VaultOptions, on machine: Machine, secrets: [String]) throws(CAOptionError) {
    address = options.address
    transport = machine.transport
    route = try OutboundRoute(options.tls, on: machine)
    namespace = machine.variable("VAULT_NAMESPACE") ?? ""
    self.secrets = secrets
  }

  func send(_ call: VaultCall, token: Secret?) async throws -> OutboundResponse {
    var request = OutboundRequest(call.method, "\(address)/v1/\(call.path)")
    request.timeout = call.timeout
    request.route = route
    request.retry = Self.retry
    // Vault's agent and proxy can be told to refuse requests without this header.
    request.headers = [("X-Vault-Request", "true")]
    if let token { request.headers.append(("X-Vault-Token", token.revealed)) }
    let namespace = call.namespace.isEmpty ? namespace : call.namespace
    if !namespace.isEmpty { request.headers.append(("X-Vault-Namespace", namespace)) }
    if let body = call.body {
      request.headers.append(("Content-Type", "application/json"))
      request.body = Array(body.json.utf8)
    }
    switch await transport.response(to: request) {
    case .success(let response):
      if response.isSuccess || call.accepted.contains(response.status) { return response }
      throw failure(call, response, token: token)
    case .failure(let failure):
      throw CAProviderError(
        .unavailable, "cannot reach Vault at \(address): \(failure.reason)",
        remedy: "check that Vault runs, and Address and the TLS options of the CA configuration")
    }
  }

  private func failure(_ call: VaultCall, _ response: OutboundResponse, token: Secret?) -> CAProviderError {
    var message = (response.json["errors"]?.array ?? []).compactMap(\.string).joined(separator: "; ")
    for secret in secrets + [token?.revealed ?? ""] where !secret.isEmpty { message.replace(secret, with: "<hidden>") }
    let path = call.path.prefix { $0 != "?" }
    let cause = "Vault answered \(call.method.rawValue) \(path) with \(response.status) \(message)".excerpt
    switch response.status {
    case 503 where message.contains("sealed"):
      return CAProviderError(
        .unavailable, "Vault at \(address) is sealed", remedy: "unseal it with `vault operator unseal`")
    case 412, 501...599: return CAProviderError(.unavailable, cause, remedy: "check `vault status` at \(address)")
    case 300..<400:
      return CAProviderError(
        .unavailable, "Vault at \(address) redirects to another node",
        remedy: "enable request forwarding in Vault, or point Address at its active node")
    case 429: return CAProviderError(.throttled, cause, remedy: "raise Vault's quota, or lower CSRMaxPerSecond")
    case 401, 403:
      let remedy =
        "allow \(path) in the token's policy, or replace an expired token with `consul connect ca set-config`"
      return CAProviderError(.denied, cause, remedy: remedy)
    default: return CAProviderError(.other, cause, remedy: "check Vault's log, and the paths in the CA configuration")
    }
  }
}

extension OutboundResponse {
  /// A string in the `data` of an answer of Vault.
  func data(_ name: String) throws(CAProviderError) -> String {
    guard let text = json["data"]?[name]?.string, !text.isEmpty else { throw .unexpectedAnswer(lacking: name) }
    return text
  }
}

extension CAProviderError {
  static func unexpectedAnswer(lacking name: String) -> CAProviderError {
    CAProviderError(
      .other, "Vault's answer has no usable \(name)", remedy: "check that Address leads to Vault 1.11 or newer")
  }
}
