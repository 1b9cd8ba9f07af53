import ConsulClient
import Model
import ProconsulDataPlane
import ProconsulMeshRules

/// Reports to the agent the calls that a denial in audit mode would have blocked.
struct AuditReports: Sendable {
  private static let interval = Duration.seconds(2)
  /// This many calls fit within the agent's request size limit, even with long paths.
  private static let callsPerRequest = 12

  let proxy: MeshProxy
  let client: ConsulClient

  /// Runs until the task is cancelled. Calls that could not be delivered are sent again in the next round.
  func run() async throws {
    var unsent = AuditedCalls()
    while true {
      try await Task.sleep(for: Self.interval)
      unsent = await send(after: unsent)
    }
  }

  /// Sends the `earlier` calls and the proxy's new calls.
  ///
  /// - Returns: the calls that could not be delivered.
  @discardableResult
  func send(after earlier: AuditedCalls = AuditedCalls()) async -> AuditedCalls {
    var calls = earlier
    for call in await proxy.takeAuditedCalls() { calls.add(call) }
    var rest = calls.all[...]
    while !rest.isEmpty {
      let body = "[" + rest.prefix(Self.callsPerRequest).map(\.json).joined(separator: ",") + "]"
      var request = APIRequest("POST", "/v1/agent/connect/audit", body: Array(body.utf8))
      request.timeout = Self.interval
      // Only transient failures are retried. The agent would reject any other failed batch again.
      guard let status = try? await client.send(request).status, status < 500, status != 429 else { break }
      rest = rest.dropFirst(Self.callsPerRequest)
    }
    return rest.reduce(into: AuditedCalls()) { $0.add($1) }
  }
}
