import Basics
import ConsulClient
import Logging
import Model
import ProconsulDataPlane
import ProconsulProxySpec
import ProconsulTelemetry

/// Watches a proxy's snapshot on the agent, or on a server.
struct SnapshotSource: Sendable {
  let client: ConsulClient
  var id: String
  /// The node of a proxy that is registered in the catalog only; "" for one of the agent.
  let node: String
  let endsWithRegistration: Bool
  var described: DescribedProxy?

  /// How often the whole snapshot is applied again, which rereads certificate files and retries ports that were taken.
  private static let refreshInterval = Duration.seconds(10)
  /// After this time without a first snapshot, the agent says what it is waiting for.
  private static let firstWait = Duration.seconds(2)

  /// Servers have many proxies, which should not all come back at the same moment.
  private static let serverBackoff = Backoff(from: .milliseconds(250), upTo: .seconds(2))

  var logger: Logger {
    var logger = LogOutput.logger("proxy")
    logger[metadataKey: "proxy"] = "\(id)"
    return logger
  }

  /// Applies each new snapshot. Once the proxy is running, it keeps its last configuration whatever happens to the agent.
  ///
  /// - Throws: an error that prevents the first start, unless it may be transient.
  func feed(_ proxy: MeshProxy) async throws {
    var known = KnownSnapshot()
    var refreshAt = ContinuousClock.now + Self.refreshInterval
    var isRunning = false
    var lastError: String?
    var failures = 0
    var report = ProxyReport()
    report.problems = ["has no configuration yet"]
    while true {
      do {
        let usualWait = isRunning ? max(refreshAt - .now, .seconds(1)) : Self.firstWait
        let wait = lastError == nil ? usualWait : Self.refreshInterval
        let response = try await client.perform(request(after: known.hash, wait: wait, report))
        let changed = try known.take(
          response.body, hash: response.header("X-Consul-Contenthash") ?? "",
          since: response.header(SnapshotChanges.header))
        do {
          if let changed, lastError == nil, refreshAt > .now {
            try await proxy.updateEndpoints(of: changed)
          } else {
            refreshAt = .now + Self.refreshInterval
            var snapshot = known.snapshot
            if described?.listens == false { snapshot.listeners.removeAll { $0.direction == .inbound } }
            try await proxy.apply(snapshot)
            if proxy.awaitsFiles { refreshAt = .now + .seconds(1) }
          }
          report = proxy.report
        } catch {
          report = proxy.report
          report.problems.insert("keeps its previous configuration: \(error)", at: 0)
          throw error
        }
        if !isRunning || lastError != nil { logger.info("the configuration is in effect") }
        isRunning = true
        lastError = nil
        failures = 0
        try await described?.keepRegistered(client)
      } catch ClientError.unexpectedStatus(code: 404, _) where endsWithRegistration {
        return
      } catch {
        try Task.checkCancellation()
        guard isRunning || isTransient(error) else { throw error }
        let reason = describe(error)
        if reason != lastError {
          let isAgentAway = if case .noResponse? = error as? ClientError { node.isEmpty } else { false }
          logger.warning(
            isRunning
              ? "keeping the previous configuration"
              : isAgentAway ? "waiting for the agent" : "waiting for the configuration",
            metadata: ["error": "\(reason)"])
        }
        lastError = reason
        failures += 1
        let pause = node.isEmpty ? .milliseconds(500) : Self.serverBackoff.delay(after: failures, jitter: 0.5...1)
        try await Task.sleep(for: pause)
      }
      // Coalesces changes that come in quick succession.
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  private func isTransient(_ error: any Error) -> Bool {
    switch error as? ClientError {
    case .noResponse: true
    // Whoever registers the proxy in the catalog may be slower than whoever starts it.
    case .unexpectedStatus(404, _): !node.isEmpty
    case .unexpectedStatus(let code, _): code >= 500 || code == 429
    default: false
    }
  }

  /// Each response makes the proxy renew its heartbeat. An agent that does not know `changes` sends whole snapshots.
  private func request(after hash: String, wait: Duration, _ report: ProxyReport) -> APIRequest {
    let body = described.map { Array($0.service.json.utf8) }
    var request = APIRequest(body == nil ? "GET" : "POST", "/v1/agent/connect/proxy/\(id)/snapshot", body: body)
    if !node.isEmpty { request.add("node-name", node) }
    request.add("hash", hash)
    request.add("changes", "true")
    request.add("wait", "\(Int(wait / .milliseconds(1)) + 1)ms")
    request.add("report", report.abridged.json)
    request.timeout = .seconds(20)
    return request
  }
}
