import ConsulClient
import Model
import ProconsulDataPlane
import ProconsulMeshRules

/// Tells the agent of the calls that a denial in audit mode would cut.
struct AuditReports: Sendable {
  private static let interval = Duration.seconds(2)
  /// So many fit the agent's limit for a request, even with long paths.
  private static let callsPerRequest = 12

  let proxy: MeshProxy
  let client: ConsulClient

  /// Runs until it is cancelled. What the agent does not take is sent again.
  func run() async throws {
    var unsent = AuditedCalls()
    while true {
      try await Task.sleep(for: Self.interval)
      unsent = await send(after: unsent)
    }
  }

  /// - Returns: what is left.
  @discardableResult
  func send(after earlier: AuditedCalls = AuditedCalls()) async -> AuditedCalls {
    var calls = earlier
    for call in await proxy.takeAuditedCalls() { calls.add(call) }
    var rest = calls.all[...]
    while !rest.isEmpty {
      let body = "[" + rest.prefix(Self.callsPerRequest).map(\.json).joined(separator: ",") + "]"
      var request = APIRequest("POST", "/v1/agent/connect/audit", body: Array(body.utf8))
      request.timeout = Self.interval
      // A refusal would only be repeated.
      guard let status = try? await client.send(request).status, status < 500, status != 429 else { break }
      rest = rest.dropFirst(Self.callsPerRequest)
    }
    return rest.reduce(into: AuditedCalls()) { $0.add($1) }
  }
}
