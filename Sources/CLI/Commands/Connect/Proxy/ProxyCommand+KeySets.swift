import ProconsulAgent
import ProconsulDataPlane
import ProconsulOutbound

extension ProxyCommand {
  @Sendable static func fetchKeySet(_ wanted: KeySetRequest) async throws -> (status: Int, body: [UInt8]) {
    var request = OutboundRequest(.get, wanted.url)
    if let timeout = wanted.timeout { request.timeout = timeout }
    if let authorities = wanted.trustedCAs { request.route.trust = .authorities(authorities) }
    let response = try await OutboundClient.shared.send(request).get()
    return (response.status, response.body)
  }
}
