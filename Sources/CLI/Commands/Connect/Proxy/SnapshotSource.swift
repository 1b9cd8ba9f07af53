import ConsulClient
import Logging
import Model
import ProconsulDataPlane
import ProconsulProxySpec
import ProconsulTelemetry

/// Watches a proxy's snapshot on the agent.
struct SnapshotSource: Sendable {
  let client: ConsulClient
  var id: String
  let endsWithRegistration: Bool
  var described: DescribedProxy?

  var logger: Logger {
    var logger = LogOutput.logger("proxy")
    logger[metadataKey: "proxy"] = "\(id)"
    return logger
  }

  /// Applies each new snapshot. Once the proxy is running, it keeps its last configuration whatever happens to the agent.
  ///
  /// - Throws: an error that prevents the first start, unless it may be transient.
  func feed(_ proxy: MeshProxy) async throws {
    var hash = ""
    var isRunning = false
    var lastError: String?
    var report = ProxyReport()
    while true {
      do {
        let response = try await client.perform(request(after: hash, isRunning ? report : nil))
        var snapshot = try ProxySnapshot(json: response.body)
        if described?.listens == false { snapshot.listeners.removeAll { $0.direction == .inbound } }
        hash = response.header("X-Consul-Contenthash") ?? ""
        do {
          try await proxy.apply(snapshot)
          report = proxy.report
        } catch {
          report = proxy.report
          report.problems.insert("keeps its previous configuration: \(error)", at: 0)
          throw error
        }
        if !isRunning || lastError != nil { logger.info("the configuration is in effect") }
        isRunning = true
        lastError = nil
        try await described?.keepRegistered(client)
      } catch ClientError.unexpectedStatus(code: 404, _) where endsWithRegistration {
        return
      } catch {
        try Task.checkCancellation()
        guard isRunning || Self.isTransient(error) else { throw error }
        let reason = describe(error)
        if reason != lastError {
          logger.warning(
            isRunning ? "keeping the previous configuration" : "waiting for the agent",
            metadata: ["error": "\(reason)"])
        }
        lastError = reason
        try await Task.sleep(for: .milliseconds(500))
      }
      // Coalesces changes that come in quick succession.
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  private static func isTransient(_ error: any Error) -> Bool {
    switch error as? ClientError {
    case .noResponse: true
    case .unexpectedStatus(let code, _): code >= 500 || code == 429
    default: false
    }
  }

  /// Blocks for at most ten seconds. Each response makes the proxy reread its certificate files and renew its heartbeat.
  private func request(after hash: String, _ report: ProxyReport?) -> APIRequest {
    let body = described.map { Array($0.service.json.utf8) }
    var request = APIRequest(body == nil ? "GET" : "POST", "/v1/agent/connect/proxy/\(id)/snapshot", body: body)
    request.add("hash", hash)
    request.add("wait", "10s")
    if let report { request.add("report", report.abridged.json) }
    request.timeout = .seconds(20)
    return request
  }
}
