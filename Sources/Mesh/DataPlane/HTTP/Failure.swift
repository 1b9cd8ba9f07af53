/// Why the proxy ends a request or replies to it itself. The raw value is the body of that reply, and appears in access
/// logs, spans and taps.
enum Failure: String, Error {
  case malformed = "bad request"
  case denied = "RBAC: access denied"
  case missingToken = "a valid JWT is required"
  case missingClaim = "the JWT lacks a required claim"
  case unauthorized = "denied by the authorization service"
  case authorizationFailed = "the authorization service has failed"
  case bodyTooLarge = "Payload Too Large"
  case rateLimited = "local_rate_limited"
  case injectedFault = "fault filter abort"
  case noRoute = "no route"
  case invalidBackend = "the route or its backend is invalid"
  case noHealthyUpstream = "no healthy upstream"
  case overflow = "upstream circuit breaker is open"
  case connectFailure = "upstream connect error"
  /// The upstream has said that it did not process the request.
  case refusedStream = "upstream refused the request"
  /// A reused connection closed before any byte of the response arrived.
  case staleConnection = "upstream closed an idle connection"
  case reset = "upstream reset the request"
  case malformedResponse = "upstream sent an invalid response"
  case timeout = "upstream request timeout"
  /// The stream was idle before the end of the request.
  case idleTimeout = "stream timeout"
  case upstreamIdleTimeout = "stream timeout while waiting for the upstream"
  case cancelled = "the caller has gone"

  /// The HTTP status, and the response flag in Envoy's access logs.
  var codes: (http: Int, flag: String) {
    switch self {
    case .malformed: (400, "DPE")
    case .denied, .missingClaim: (403, "-")
    case .missingToken: (401, "-")
    case .unauthorized, .authorizationFailed: (403, "UAEX")
    case .bodyTooLarge: (413, "-")
    case .rateLimited: (429, "RL")
    case .injectedFault: (503, "FI")
    case .noRoute: (404, "NR")
    case .invalidBackend: (500, "NC")
    case .noHealthyUpstream: (503, "UH")
    case .overflow: (503, "UO")
    case .connectFailure: (503, "UF")
    case .refusedStream, .staleConnection, .reset: (503, "UC")
    case .malformedResponse: (502, "UPE")
    case .timeout: (504, "UT")
    case .idleTimeout: (408, "SI")
    case .upstreamIdleTimeout: (504, "SI")
    case .cancelled: (0, "DC")
    }
  }
}
