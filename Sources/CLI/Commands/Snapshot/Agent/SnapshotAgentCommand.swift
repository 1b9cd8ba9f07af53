import Basics
import ConsulClient
import Logging
import Model
import ProconsulHCL
import ProconsulSystem
import ProconsulTelemetry

/// `consul snapshot agent`: reads files and flags, and runs a `SnapshotAgent`.
enum SnapshotAgentCommand {
  /// A flag that replaces a value of the `snapshot_agent` block.
  private struct Option: Sendable {
    let flag: Flag<String?>
    let path: [String]

    /// - Parameter placeholder: nil for a switch.
    init(_ name: String, _ path: String, _ placeholder: String? = "string", _ help: String) {
      flag = Flag(name: name, placeholder: placeholder, help: help, defaultValue: nil, shownDefault: nil) {
        text, value throws(FlagValueError) in value = text
      }
      self.path = path.split(separator: ".").map(String.init)
    }
  }

  private static let options = [
    Option(
      "interval", "snapshot.interval", "duration", "Time between snapshots, by default 1h; 0 saves one and exits."),
    Option("retain", "snapshot.retain", "int", "Number of snapshots to keep, by default 30; 0 keeps all."),
    Option(
      "lock-key", "snapshot.lock_key", "string", "Key that elects the saving instance, by default consul-snapshot/lock."
    ),
    Option(
      "max-failures", "snapshot.max_failures", "int",
      "Failures in a row after which it gives up the lock, by default 3."),
    Option("service", "snapshot.service", "string", "Name of its service, by default consul-snapshot."),
    Option(
      "deregister-after", "snapshot.deregister_after", "duration",
      "How long the service of a dead instance stays, by default 72h."),
    Option("local-path", "local_storage.path", "path", "Folder for the snapshots, by default the working directory."),
    Option(
      "local-scratch-path", "snapshot.local_scratch_path", "path", "Folder for a snapshot until it is verified."),
    Option("metrics-addr", "metrics_addr", "host:port", "Where to serve metrics for Prometheus, under /metrics."),
    Option("log-level", "log.level", "string", "Log level: trace, debug, info, warn or error."),
    Option("syslog", "log.enable_syslog", nil, "Also log to syslog."),
    Option("syslog-facility", "log.syslog_facility", "string", "Facility for syslog, by default LOCAL0."),
    Option("login-auth-method", "login.auth_method", "string", "Auth method to get a token from."),
    Option("login-bearer-token", "login.bearer_token", "string", "Bearer token for that login, unless a file has it."),
    Option("login-bearer-token-file", "login.bearer_token_file", "path", "File with the bearer token for that login."),
    Option("aws-s3-bucket", "aws_storage.s3_bucket", "string", "Bucket for the snapshots, instead of a folder."),
    Option("aws-s3-region", "aws_storage.s3_region", "string", "Region of the bucket."),
    Option(
      "aws-s3-key-prefix", "aws_storage.s3_key_prefix", "string", "Folder in the bucket, by default consul-snapshot."),
    Option(
      "aws-s3-endpoint", "aws_storage.s3_endpoint", "url", "Another store with the API of S3; also AWS_S3_ENDPOINT."),
    Option(
      "aws-s3-force-path-style", "aws_storage.s3_force_path_style", nil, "Name the bucket in the path, not the host."),
    Option(
      "aws-s3-static-snapshot-name", "aws_storage.s3_static_snapshot_name", "string",
      "Save every snapshot under this whole key, for buckets with versioning."),
    Option("aws-s3-server-side-encryption", "aws_storage.s3_server_side_encryption", nil, "Encrypt with a key of S3."),
    Option("aws-s3-enable-kms", "aws_storage.s3_enable_kms", nil, "Encrypt with a key of KMS."),
    Option("aws-s3-kms-key", "aws_storage.s3_kms_key", "string", "That key, unless it is the account's default."),
    Option(
      "aws-access-key-id", "aws_storage.access_key_id", "string", "By default, credentials are found as by AWS's tools."
    ),
    Option("aws-secret-access-key", "aws_storage.secret_access_key", "string", "Secret of -aws-access-key-id."),
    Option("aws-session-token", "aws_storage.session_token", "string", "Session token of temporary credentials."),
    Option("aws-role-arn", "aws_storage.role_arn", "string", "Role to assume with -aws-web-identity-token-file."),
    Option("aws-role-session-name", "aws_storage.role_session_name", "string", "Session name for that role."),
    Option(
      "aws-web-identity-token-file", "aws_storage.web_identity_token_file", "path", "File with the token for that role."
    ),
    Option("aws-sts-endpoint", "aws_storage.sts_endpoint", "url", "Endpoint of STS, instead of that of the region."),
    Option("aws-iam-endpoint", "aws_storage.iam_endpoint", "url", "Has no effect: no request goes to IAM."),
  ]
  private static let files = Flag.strings(
    "config-file", placeholder: "path", "HCL or JSON file with a snapshot_agent block. May be repeated.")
  private static let folders = Flag.strings(
    "config-dir", placeholder: "path",
    "Folder whose .hcl and .json files are read, before -config-file. May be repeated.")
  private static let loginMeta = Flag.map("login-meta", "Metadata for the token of the login. May be repeated.")

  static var command: Command {
    Command(
      usage: "Usage: consul snapshot agent [options]",
      about: """
        Saves snapshots on a schedule, verifies each, and deletes the oldest. Of several instances, the one with the lock
        saves. Each registers a service, whose checks say that it runs and when its last good snapshot was saved.
        SIGHUP makes it read its configuration files again.

            $ consul snapshot agent -interval=30m -retain=48 -local-path=/var/backups/consul
            $ consul snapshot agent -aws-s3-bucket=backups -aws-s3-region=eu-west-1
        """,
      clientFlags: ClientFlags.query,
      flags: [files.any, folders.any, loginMeta.any] + options.map(\.flag.any),
      run: run)
  }

  /// What valid settings result in.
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
      var stores: [any SnapshotStore] = try settings.folders.map { try FolderStore($0) }
      stores += try settings.buckets.map { try BucketStore($0, variables: invocation.environment.all) }
      let scratch: [String?] = [
        settings.schedule.scratchPath, settings.folders.first, invocation.environment["TMPDIR"],
      ]
      backup = Backup(
        client: access.client, stores: stores,
        scratchFolder: scratch.compactMap(\.self).first { !$0.isEmpty } ?? "/tmp",
        schedule: settings.schedule, logger: logger)
    }

    func run() async throws {
      try await access.loggingOutAfter {
        guard settings.schedule.interval != .zero else {
          try await backup.save()
          return
        }
        try await requireOwnDatacenter(datacenter, access.client)
        try await SnapshotAgent(backup).run(metricsAddress: settings.metricsAddress)
      }
    }
  }

  @Sendable
  private static func run(_ invocation: Invocation) async throws -> Int32 {
    try invocation.requireArguments(atMost: 0)
    let (hangups, hangup) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let settings = try settings(invocation)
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
          // An interrupt ends both, and the error of an interrupted snapshot must not get lost.
          while let found = try await tasks.next() {
            if found != nil || !Task.isCancelled { return found }
          }
          return nil
        }
      }
    }
    return 0
  }

  /// Waits for a `SIGHUP` after which the settings are valid and different; nil if the task is cancelled.
  private static func successor(of current: Setup, _ hangups: AsyncStream<Void>, _ invocation: Invocation) async
    -> Setup?
  {
    let logger = current.backup.logger
    for await _ in hangups {
      do {
        let new = try settings(invocation)
        guard new != current.settings else {
          logger.info("Caught SIGHUP; the configuration has not changed")
          continue
        }
        guard new.schedule.interval != .zero, new.log == current.settings.log,
          new.datacenter == current.settings.datacenter,
          new.metricsAddress == current.settings.metricsAddress
        else { throw CommandFailure("log, datacenter, metrics_addr and an interval of 0 take a restart") }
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

  static func settings(_ invocation: Invocation) throws -> SnapshotAgentSettings {
    let listed = try invocation[folders].flatMap { folder in
      try FileReader.list(folder).filter { $0.hasSuffix(".json") || $0.hasSuffix(".hcl") }.sorted().map {
        "\(folder)/\($0)"
      }
    }
    var layers = try (listed + invocation[files]).compactMap(block)
    if layers.isEmpty, !(invocation[folders] + invocation[files]).isEmpty {
      throw CommandFailure("None of the configuration files has a snapshot_agent block")
    }
    var given = options.compactMap { option in invocation[option.flag].map { (option.path, Dynamic.string($0)) } }
    given += invocation[loginMeta].map { (["login", "meta", $0], .string($1)) }
    if invocation[ClientFlags.stale] { given.append((["snapshot", "stale"], true)) }
    for (path, value) in given { layers.append(path.reversed().reduce(value) { .object(DynamicObject([($1, $0)])) }) }
    return try SnapshotAgentSettings.merging(layers, flags: Set(given.map { $0.0.joined(separator: ".") }))
  }

  private static func block(in path: String) throws -> Dynamic? {
    let text = try FileReader.readText(path)
    do throws(HCLError) {
      return try HCL.parse(text).plain["snapshot_agent"]
    } catch {
      throw CommandFailure("Invalid configuration in \(path): \(error)")
    }
  }

  /// Flags come first, then files, then the environment.
  private static func connection(_ settings: SnapshotAgentSettings, _ invocation: Invocation) throws
    -> ClientConfiguration
  {
    func fromFile(_ text: String, unless flag: Flag<String?>) -> String? {
      text.isEmpty || invocation[flag] != nil ? nil : text
    }
    var it = try invocation.clientConfiguration(address: fromFile(settings.address, unless: ClientFlags.address))
    if let token = fromFile(settings.token, unless: ClientFlags.token) {
      it.token = token
      it.tokenFile = invocation[ClientFlags.tokenFile]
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
    LogOutput.shared.add(DescriptorSink(to: .standardOutput, level: level, json: false))
    if log.usesSyslog {
      guard let sink = SyslogSink(facility: log.facility, level: level, json: false) else {
        throw CommandFailure("Invalid syslog facility: \(log.facility)")
      }
      LogOutput.shared.add(sink)
    }
    return LogOutput.logger("snapshot")
  }
}
