import Basics
import ConsulClient
import Logging
import Model
import ProconsulHCL
import ProconsulSystem
import ProconsulTelemetry

/// `consul snapshot agent`: reads files and flags, and runs a `SnapshotAgent`.
enum SnapshotAgentCommand {
  static var command: Command {
    Command(
      usage: "Usage: consul snapshot agent [options]",
      about: """
        Saves snapshots on a schedule, verifies each snapshot, and deletes the oldest ones.

            $ consul snapshot agent -interval=30m -retain=48 -local-path=/var/backups/consul
            $ consul snapshot agent -aws-s3-bucket=backups -aws-s3-region=eu-west-1
            $ consul snapshot agent -gcs-bucket=backups -age-recipients-file=operators.txt

        You can run several instances. Only the instance that holds the lock saves snapshots. Each instance registers a
        service, whose checks show that the instance is running and when it last saved a good snapshot.

        To reload the configuration files, send SIGHUP.
        """,
      clientFlags: ClientFlags.query,
      flags: SnapshotAgentFlags.all,
      run: run)
  }

  /// The client and the backup that are built from validated settings. A reload builds a new `Setup`.
  private struct Setup: Sendable {
    let settings: SnapshotAgentSettings
    let access: AgentlessClient
    let backup: Backup
    private let datacenter: String?

    init(_ settings: SnapshotAgentSettings, _ invocation: Invocation, _ logger: Logger) throws {
      self.settings = settings
      let configuration = try connection(settings, invocation)
      datacenter = configuration.datacenter
      let login = settings.login
      var credentials = LoginSession.Credentials(
        method: login.method, bearerTokenFile: login.bearerTokenFile, meta: login.meta)
      credentials.bearerToken = login.bearerToken
      access = try AgentlessClient(configuration, servers: nil, credentials: login.method.isEmpty ? nil : credentials) {
        _ in
      }
      try settings.encryption.check(drills: settings.schedule.drillInterval != .zero)
      let scratch: [String?] = [
        settings.schedule.scratchPath, settings.folders.first, invocation.environment["TMPDIR"],
      ]
      backup = Backup(
        client: access.client, stores: try settings.stores(variables: invocation.environment.all),
        scratchFolder: scratch.compactMap(\.self).first { !$0.isEmpty } ?? "/tmp",
        schedule: settings.schedule, encryption: settings.encryption, logger: logger)
    }

    func run() async throws {
      try await access.loggingOutAfter {
        guard settings.schedule.interval != .zero else {
          try await backup.save()
          if settings.schedule.drillInterval != .zero { try await backup.drill() }
          return
        }
        try await requireOwnDatacenter(datacenter, access.client)
        try await SnapshotAgent(backup).run(metricsAddress: settings.metricsAddress)
      }
    }
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireArguments(atMost: 0)
    let (hangups, hangup) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let settings = try SnapshotAgentFlags.settings(invocation)
    let first = try Setup(settings, invocation, try logger(settings.log))
    defer { LogOutput.flush() }
    if settings.schedule.interval != .zero { Interrupts.onHangup { hangup.yield() } }
    try await Interrupts.cancelling {
      var next: Setup? = first
      while let current = next {
        next = try await withThrowingTaskGroup(of: Setup?.self) { tasks in
          defer { tasks.cancelAll() }
          tasks.addTask {
            try await current.run()
            return nil
          }
          tasks.addTask { await successor(of: current, hangups, invocation) }
          // An interrupt ends both tasks. Wait for both, so that the error of an interrupted snapshot is not lost.
          while let found = try await tasks.next() {
            if found != nil || !Task.isCancelled { return found }
          }
          return nil
        }
      }
    }
    return 0
  }

  /// Waits for a `SIGHUP` that finds valid, changed settings, and returns their setup; nil if the task is cancelled.
  private static func successor(of current: Setup, _ hangups: AsyncStream<Void>, _ invocation: Invocation) async
    -> Setup?
  {
    let logger = current.backup.logger
    for await _ in hangups {
      do {
        let new = try SnapshotAgentFlags.settings(invocation)
        guard new != current.settings else {
          logger.info("Caught SIGHUP; the configuration has not changed")
          continue
        }
        guard new.schedule.interval != .zero, new.log == current.settings.log,
          new.datacenter == current.settings.datacenter,
          new.metricsAddress == current.settings.metricsAddress
        else {
          throw CommandFailure(
            "changing log, datacenter or metrics_addr, or setting the interval to 0, requires a restart")
        }
        let setup = try Setup(new, invocation, logger)
        logger.info("Caught SIGHUP; reloading the configuration")
        return setup
      } catch {
        logger.error("Caught SIGHUP; the former configuration stays in force: \(describe(error))")
      }
    }
    return nil
  }

  /// The lock needs a session of the agent's node.
  private static func requireOwnDatacenter(_ datacenter: String?, _ client: ConsulClient) async throws {
    guard let datacenter, !datacenter.isEmpty else { return }
    // The nearest datacenter comes first, and listing them needs no permission.
    let own = try? await client.perform(APIRequest("GET", "/v1/catalog/datacenters")).json().array?.first?.string
    guard let own, own != datacenter else { return }
    throw CommandFailure("The agent is in \(own); snapshots of \(datacenter) need -interval=0, or an agent there")
  }

  /// Flags come first, then files, then the environment.
  private static func connection(_ settings: SnapshotAgentSettings, _ invocation: Invocation) throws
    -> ClientConfiguration
  {
    func fromFile(_ text: String, unless flag: Flag<String?>) -> String? {
      text.isEmpty || invocation[flag] != nil ? nil : text
    }
    var it = try invocation.clientConfiguration(address: fromFile(settings.address, unless: ClientFlags.address))
    if let token = fromFile(settings.token, unless: ClientFlags.token), invocation[ClientFlags.tokenFile] == nil {
      it.token = token
      it.tokenFile = nil
    }
    it.datacenter = fromFile(settings.datacenter, unless: ClientFlags.datacenter) ?? it.datacenter
    it.tls.authorityFile = fromFile(settings.authorityFile, unless: ClientFlags.authorityFile) ?? it.tls.authorityFile
    it.tls.authorityDirectory =
      fromFile(settings.authorityDirectory, unless: ClientFlags.authorityDirectory) ?? it.tls.authorityDirectory
    it.tls.certificateFile =
      fromFile(settings.certificateFile, unless: ClientFlags.certificate) ?? it.tls.certificateFile
    it.tls.keyFile = fromFile(settings.keyFile, unless: ClientFlags.key) ?? it.tls.keyFile
    it.tls.serverName = fromFile(settings.serverName, unless: ClientFlags.serverName) ?? it.tls.serverName
    return it
  }

  private static func logger(_ log: SnapshotAgentSettings.Log) throws -> Logger {
    guard let level = LogLevel(log.level) else {
      throw CommandFailure("Invalid log level: \(log.level). Choose trace, debug, info, warn or error")
    }
    LogOutput.shared.add(QueuedSink(to: .standardOutput, level: level, json: false))
    if log.usesSyslog {
      guard let sink = QueuedSink(facility: log.facility, level: level, json: false) else {
        throw CommandFailure("Invalid syslog facility: \(log.facility)")
      }
      LogOutput.shared.add(sink)
    }
    return LogOutput.logger("snapshot")
  }
}
