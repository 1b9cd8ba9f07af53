import Model
import ProconsulAgentConfiguration
import ProconsulTestIsolation
import Synchronization

@testable import ProconsulAgent
@testable import ProconsulTelemetry

/// An agent in this process.
struct RunningAgent {
  let agent: Agent
  let sink: LevelSink
  let flags: AgentFlags

  init(at address: String = Loopback.address(), _ texts: String...) async throws {
    var flags = AgentFlags()
    flags.isDevelopment = true
    flags.fragments =
      ["bind_addr = \"\(address)\" client_addr = \"\(address)\" node_name = \"n\(address)\""] + texts
    let loader = ConfigurationLoader(flags: flags)
    let configuration = try loader.load().configuration
    let sink = LevelSink(LogLevel(configuration.logging.level) ?? .info)
    let agent = try Agent(
      configuration, loader: loader, automatic: nil, enrollment: CredentialsFile(at: nil), sinks: [sink])
    let metrics = MetricsDriver(
      MetricsRegistry.shared, settings: MetricsSettings(configuration.telemetry), targets: [], logger: agent.logger)
    agent.state.withLock { $0.metrics = metrics }
    try await agent.start()
    (self.agent, self.sink, self.flags) = (agent, sink, flags)
  }

  /// Reloads with one more option set; nil takes all back.
  func reload(_ path: String?, _ value: Dynamic?) async throws {
    var changed = flags
    if let path { changed.values[path] = value }
    agent.loader.withLock { [changed] in $0 = ConfigurationLoader(flags: changed) }
    try await agent.reloadConfiguration()
  }
}

/// Takes a level, and no records.
final class LevelSink: AdjustableLogSink {
  private let current: Mutex<LogLevel>
  init(_ level: LogLevel) { current = Mutex(level) }

  var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }
  func write(_ record: LogRecord) {}
}
