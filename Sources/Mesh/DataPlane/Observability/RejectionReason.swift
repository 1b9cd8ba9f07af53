/// Why the proxy rejected a connection or a request. The raw value is the `reason` label of `consul_proxy_refused_total`.
enum RejectionReason: String, CaseIterable {
  case denied, handshake, flood
  case wrongIdentity = "wrong_identity"
  case malformedRequest = "malformed_request"
  case oversizedHead = "oversized_head"
  case slowCaller = "slow_caller"
  case noChain = "no_chain"
  case tooManyConnections = "too_many_connections"
  case rateLimited = "rate_limited"
}
