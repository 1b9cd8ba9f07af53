import Logging
import Model
import NIOCore
package import ProconsulAgentConfiguration
import ProconsulFileDescriptors
import ProconsulStore
import ProconsulRaft
import ProconsulServer
import ProconsulSystem
import ProconsulTelemetry
import UnixSignals

extension Agent {
  /// Runs an agent until a signal or an API request stops it.
  ///
  /// - Returns: The exit code of the process: 0 after a graceful leave, or if systemd runs the agent and a signal
  ///   stopped it; else 1.
  /// - Throws: `ConfigurationError` or `AgentError` if the agent cannot start, or is a copy of another agent.
  package static func run(_ loader: ConfigurationLoader) async throws -> Int32 {
    // Ignore these signals until their handlers are installed. That can take long, because `auto_config` and join
    // tokens wait for the servers.
    for signal in [Signal.hangup, .user1] { signal.ignore() }
    var loader = loader
    var loaded = try loader.load()
    var configuration = loaded.configuration
    if let problem = configuration.startProblem { throw problem }
    // Before anything reads the directory.
    if !configuration.dataDirectory.isEmpty { try FormatStamp(dataDirectory: configuration.dataDirectory).check() }
    let level = LogLevel(configuration.logging.level) ?? .info
    let console = QueuedSink(
      to: .standardOutput, level: level,
      json: configuration.logging.json)
    LogOutput.shared.add(console)
    let sinks: [any AdjustableLogSink] = [console] + (try LogSetup.sinks(configuration.logging, level: level))
    for sink in sinks.dropFirst() { LogOutput.shared.add(sink) }
    // Flush, so that a fatal error is the last line of the output.
    defer { LogOutput.flush() }
    // Before opening anything that clients can connect to.
    let descriptors = DescriptorBudget.shared.open(logger: LogOutput.logger("agent"))
    let enrollment = try await CredentialsFile.obtain(for: configuration, &loader)
    let automatic = try await AutoConfiguration.obtain(configuration, LogOutput.logger("agent.auto_config"))
    if let automatic { loader.automatic = automatic.values }
    if !loader.automatic.paths.isEmpty {
      loaded = try loader.load()
      configuration = loaded.configuration
      if let problem = configuration.startProblem { throw problem }
    }
    try check(configuration)
    let logger = LogOutput.logger("agent")
    let agent = try Agent(configuration, loader: loader, automatic: automatic, enrollment: enrollment, sinks: sinks)
    if !configuration.logging.json { console.writeText(agent.banner) }
    // Consul logs this under both names, and scripts look for either.
    for log in [LogOutput.logger("agent.auto_config"), logger] {
      for warning in loaded.warnings { log.warning("\(warning)") }
    }
    if let (initial, current) = descriptors {
      logger.info(
        "file descriptors", metadata: ["limit": "\(current.soft)", "limit_at_start": "\(initial.soft)"])
    }
    logger.info(
      "usable resources",
      metadata: ["cores": "\(HostMachine.usableProcessors)", "memory_mib": "\((HostMachine.memoryLimit ?? 0) >> 20)"])
    agent.checkDescriptorLimit()
    agent.warnAboutInertOptions(configuration)
    if !configuration.pidFile.isEmpty {
      try SmallFile.replace(configuration.pidFile, with: "\(CurrentProcess.id)", mode: 0o644)
    }
    defer { if !configuration.pidFile.isEmpty { SmallFile.remove(configuration.pidFile) } }
    let signals = await UnixSignalsSequence(trapping: .sighup, .sigint, .sigterm, .sigusr1, .sigusr2)
    agent.startMetrics()
    Disposal.returnMemoryRegularly()
    let exports = [agent.exportSpans(), agent.exportMetrics()]
    defer { for export in exports { export?.cancel() } }
    do {
      try await agent.start()
    } catch {
      await agent.stop()
      throw error
    }
    return try await agent.runUntilExit(signals)
  }

  /// Warns if the descriptor limit is too low for the connections allowed to a single client.
  func checkDescriptorLimit() {
    let connections = configuration.limits.httpMaxConnectionsPerClient
    if let errorMessage = DescriptorLimit.current?.warning(connectionsPerClient: connections) {
      logger.warning("\(errorMessage)")
    }
  }

  private func runUntilExit(_ signals: UnixSignalsSequence) async throws(AgentError) -> Int32 {
    let listener = Task { await self.handle(signals) }
    defer { listener.cancel() }
    let watcher = configuration.autoReload ? Task { await self.reloadOnChanges() } : nil
    defer { watcher?.cancel() }
    let readiness = Task { await self.notifyReady() }
    defer { readiness.cancel() }
    var mode = ExitMode.shutdown
    for await first in exitRequests {
      mode = first
      break
    }
    if mode == .stay { logger.info("stopping without leaving the cluster, since no server answers") }
    switch mode {
    case .leave: await leaveCluster()
    case .expelled: await pools.leave()
    case .copy: break
    case .stay, .shutdown, .terminate: await transferLeadership()
    }
    await answerLeaveRequests()
    let hasRaftLog = server.map { $0.raft.currentStatus.lastLogIndex > 0 } ?? false
    await stop()
    let mark = CopyMark(configuration, nodeID: nodeID)
    if case .copy(let original) = mode { throw mark.note(original, hasRaftLog: hasRaftLog) }
    mark.remove()
    logger.info(mode == .expelled ? "exiting, because this machine was expelled" : "exiting")
    return switch mode {
    case .leave, .stay, .expelled: 0
    // Consul exits with 1, but systemd would mark the unit as failed after every `systemctl stop`.
    case .terminate: ServiceManager.isPresent ? 0 : 1
    case .shutdown, .copy: 1
    }
  }

  /// Notifies the service manager once everything listens and the cluster is joined. Without join addresses the agent is ready
  /// at once. From then on it feeds the watchdog, as long as every event loop responds.
  private func notifyReady() async {
    guard await pools.joined() else { return }
    notify("READY=1")
    notify(ServiceManager.Status.running.message)
    guard let interval = ServiceManager.watchdogInterval else { return }
    while (try? await Task.sleep(for: interval)) != nil {
      await loops.turn()
      notify("WATCHDOG=1")
    }
  }

  private func notify(_ state: String) {
    if let problem = ServiceManager.notify(state) {
      logger.warning("systemd notify failed", metadata: ["error": "\(problem)"])
    }
  }

  private func handle(_ signals: UnixSignalsSequence) async {
    var reloadCount = 0
    for await signal in signals {
      logger.info("Caught", metadata: ["signal": "\(signal)"])
      let configuration = configuration
      let leave: ExitMode = isCutOff ? .stay : .leave
      switch signal {
      case .sigusr1: printMetrics()
      case .sighup:
        reloadCount += 1
        await reloadAndReport(number: reloadCount)
      // This signal means a restart. Leaving the cluster would cut the agent's services off from their callers until it
      // is back.
      case .sigusr2: exitContinuation.yield(.terminate)
      case .sigterm: exitContinuation.yield(configuration.leaveOnTerminate ? leave : .terminate)
      default: exitContinuation.yield(configuration.skipLeaveOnInterrupt ? .terminate : leave)
      }
    }
  }

  /// A signal has no answer, so the outcome goes to the service manager.
  private func reloadAndReport(number: Int) async {
    notify(ServiceManager.Status.reloading(number).message)
    do {
      try await reloadConfiguration()
      notify(ServiceManager.Status.reloaded(number).message)
    } catch {
      logger.error("failed to reload the configuration", metadata: ["error": "\(error)"])
      notify(ServiceManager.Status.reloadRefused(number).message)
    }
  }

  /// The console output before the log.
  private var banner: String {
    let it = configuration
    let clients = it.addresses.clients.map(\.description).joined(separator: " ")
    let ports = it.ports
    return """
      ==> Starting \(Release.product) agent...
                     Version: '\(Release.productVersion)' (speaks Consul \(Release.version))
                     Node ID: '\(nodeID)'
                   Node name: '\(it.nodeName)'
                  Datacenter: '\(it.datacenter)' (Segment: '\(it.isServer ? "<all>" : "")')
                      Server: \(it.isServer) (Bootstrap: \(it.bootstrap))
                 Client Addr: [\(clients)] (HTTP: \(ports.http), HTTPS: \(ports.https), gRPC: \(ports.grpc), \
      gRPC-TLS: \(ports.grpcTLS), DNS: \(ports.dns))
                Cluster Addr: \(it.addresses.advertiseLAN) (LAN: \(ports.serfLAN), WAN: \(ports.serfWAN))

      ==> The agent's log follows:

      """
  }
}
