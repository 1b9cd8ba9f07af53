import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulCertificates
import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// The initial configuration from the servers, persisted as `auto-config.json` in the data directory, so that the next start
/// needs no server.
final class AutoConfiguration: Sendable {
  private struct State {
    var response: AutoConfigResponse
    var observer: (@Sendable () -> Void)?
  }

  private let state: Mutex<State>
  private let saving = Mutex(())
  /// Nil to persist nothing.
  private let path: String?

  init(_ response: AutoConfigResponse, path: String?) {
    state = Mutex(State(response: response))
    self.path = path
  }

  /// The persisted configuration, or else a new one from the servers; nil without `auto_config`.
  ///
  /// - Throws: `AgentError` and `TLSError` for files that cannot be used.
  static func obtain(_ configuration: RuntimeConfiguration, _ logger: Logger) async throws -> AutoConfiguration? {
    guard configuration.autoConfig.enabled else { return nil }
    let path = try DataDirectory.prepare(configuration).map { "\($0)/auto-config.json" }
    if let path, let text = try SmallFile.read(path, limit: 1 << 20),
      let kept = load(text, from: path, for: configuration, logger)
    {
      logger.info("auto_config: using the persisted configuration", metadata: ["file": "\(path)"])
      return AutoConfiguration(kept, path: path)
    }
    let new = AutoConfiguration(try await AutoConfigClient(configuration).requestUntilAnswered(logger), path: path)
    try new.save()
    return new
  }

  /// A damaged file, or one of another agent, is ignored.
  private static func load(
    _ text: String, from path: String, for configuration: RuntimeConfiguration, _ logger: Logger
  ) -> AutoConfigResponse? {
    guard let response = try? AutoConfigResponse(file: Array(text.utf8)),
      response.certificate?.privateKeyPEM.isEmpty == false
    else {
      logger.warning("auto_config: cannot read the persisted configuration", metadata: ["file": "\(path)"])
      return nil
    }
    let config = response.config
    guard config.nodeName == configuration.nodeName, config.datacenter == configuration.datacenter else {
      logger.warning(
        "auto_config: ignoring the persisted configuration of another agent",
        metadata: ["node": "\(config.nodeName)", "file": "\(path)"])
      return nil
    }
    return response
  }

  private func save() throws(AgentError) {
    guard let path else { return }
    // Two threads may save at the same time. The last one writes the latest state.
    try saving.withLock { _ in
      Result { () throws(AgentError) in
        guard let text = try? state.withLock({ $0.response }).file() else {
          throw .configuration("auto_config: the response of the servers cannot be stored as JSON")
        }
        try SmallFile.replace(path, with: text)
      }
    }.get()
  }

  /// Saves on a thread that may block on disk I/O.
  private func saveSoon() {
    Agent.onOwnThread { [self] in
      do throws(AgentError) {
        try save()
      } catch {
        LogOutput.logger("agent.auto_config").error(
          "auto_config: failed to persist the configuration", metadata: ["error": "\(error)"])
      }
    }
  }

  // MARK: Use

  /// The settings as a configuration source.
  var values: SettingValues { state.withLock { $0.response.config.values } }

  /// The initial certificate and its key.
  func certificate() throws(AgentError) -> (AgentCertificate, PrivateKey) {
    let response = state.withLock { $0.response }
    guard let given = AgentCertificate(response), let text = response.certificate?.privateKeyPEM,
      let key = try? PrivateKey(pem: text.revealed)
    else { throw .configuration("auto_config: the servers sent no certificate") }
    return (given, key)
  }

  /// `observer` is called when the servers send new settings.
  func observe(_ observer: @escaping @Sendable () -> Void) { state.withLock { $0.observer = observer } }

  /// Persists a renewed certificate or changed roots.
  func keep(_ given: AgentCertificate, _ key: PrivateKey) {
    let isNew = state.withLock { state in
      let before = state.response
      state.response.take(given, key)
      return state.response != before
    }
    if isNew { saveSoon() }
  }

  /// Replaces the settings after the agent requested its configuration again. The certificate is persisted once it is in force.
  func replaceSettings(by response: AutoConfigResponse) {
    let observer = state.withLock { state in
      state.response.config = response.config
      return state.observer
    }
    saveSoon()
    observer?()
  }
}
