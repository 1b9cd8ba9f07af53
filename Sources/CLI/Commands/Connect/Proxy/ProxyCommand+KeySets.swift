import ProconsulAgent
import ProconsulAuthentication
import ProconsulDataPlane

extension ProxyCommand {
  /// Downloads a key set with the HTTP client that agents use for identity providers.
  @Sendable static func fetchKeySet(_ wanted: KeySetRequest) async throws -> (status: Int, body: [UInt8]) {
    var request = OutboundRequest(.get, wanted.url)
    if let timeout = wanted.timeout { request.timeout = timeout }
    if let authorities = wanted.trustedCAs { request.trust = .authorities(authorities) }
    let result = await withCheckedContinuation { continuation in
      ProviderClient().perform(request) { continuation.resume(returning: $0) }
    }
    let response = try result.get()
    return (response.status, response.body)
  }
}
