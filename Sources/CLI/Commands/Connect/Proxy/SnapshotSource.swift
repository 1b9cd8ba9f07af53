import ConsulClient
import Logging
import Model
import ProconsulDataPlane
import ProconsulProxySpec
import ProconsulTelemetry

/// Follows what the agent has for one proxy.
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

  /// Once the proxy runs, it goes on with what it has whatever happens to the agent.
  ///
  /// - Throws: what keeps it from starting, unless waiting may help.
  func feed(_ proxy: MeshProxy) async throws {
    var (hash, isRunning, complaint) = ("", false, "")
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
          report.problems.insert("keeps its former configuration: \(error)", at: 0)
          throw error
        }
        if !isRunning || !complaint.isEmpty { logger.info("the configuration is in effect") }
        (isRunning, complaint) = (true, "")
        try await described?.keepRegistered(client)
      } catch ClientError.unexpectedStatus(code: 404, _) where endsWithRegistration {
        return
      } catch {
        try Task.checkCancellation()
        guard isRunning || Self.mayPass(error) else { throw error }
        if exchange(&complaint, with: describe(error)) != complaint {
          logger.warning(
            isRunning ? "keeping the former configuration" : "waiting for the agent",
            metadata: ["error": "\(complaint)"])
        }
        try await Task.sleep(for: .milliseconds(500))
      }
      // Changes that follow each other closely are taken together.
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  private static func mayPass(_ error: any Error) -> Bool {
    switch error as? ClientError {
    case .noResponse: true
    case .unexpectedStatus(let code, _): code >= 500 || code == 429
    default: false
    }
  }

  /// It is answered every ten seconds at least, which renews certificates from files and the heartbeat.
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
