import Basics
import ConsulClient
import Model
import ProconsulSnapshotArchive
import ProconsulSystem

/// `consul debug`: collects diagnostic data from an agent.
enum DebugCommand {
  private static let durationFlag = Flag<GoDuration?>.optionalDuration(
    "duration", "How long to capture logs and metrics: at least 10s, by default 2m.")
  private static let intervalFlag = Flag<GoDuration?>.optionalDuration(
    "interval", "Time between two diagnoses: at least 5s, by default 30s.")
  private static let sinceFlag = Flag<GoDuration?>.optionalDuration(
    "since",
    "Also collect past logs for this period, such as 1h, from the agent's log_file and the systemd journal. "
      + "This works only on the agent's machine. Unless you also pass -duration, the command does not wait for "
      + "new data.")
  private static let capture = Flag.strings(
    "capture",
    "What to capture: agent, host, members, metrics, logs or diagnosis. May be given several times; by default all.")
  private static let output = Flag.string(
    "output", placeholder: "path", "Output path. Defaults to a timestamped name in the current directory."
  )
  private static let archive = Flag.bool(
    "archive", default: true, "Write a compressed archive instead of a directory.")

  private static let targets = ["agent", "diagnosis", "host", "logs", "members", "metrics"]
  /// Consul's other names. There is no Go runtime to profile; diagnoses and slow requests answer the same question.
  private static let aliases = ["cluster": "members", "pprof": "diagnosis"]
  private static let shortestInterval = GoDuration.seconds(5)
  private static let shortest = GoDuration.seconds(10)

  static var command: Command {
    Command(
      usage: "Usage: consul debug [options]",
      about: """
        Collects diagnostic data from an agent into an archive. The command records the agent's configuration,
        statistics, host and cluster members once. For the length of -duration, it then captures metrics, the full log,
        and periodic diagnoses that include the busiest clients.

            $ consul debug -duration=5m -capture=metrics -capture=logs
            $ consul debug -since=1h

        Tokens, keys and passwords in the configuration are redacted. The log contains key names and the output of
        checks, so review it before you share the archive.
        """,
      clientFlags: ClientFlags.connection,
      flags: [durationFlag.any, intervalFlag.any, sinceFlag.any, capture.any, output.any, archive.any],
      run: run)
  }

  private static func run(_ invocation: Invocation) async throws -> Int32 {
    if let extra = invocation.arguments.first { throw CommandFailure("Too many arguments: \(extra)") }
    let duration = invocation[durationFlag] ?? .minutes(2)
    guard duration >= shortest else {
      throw CommandFailure("-duration is too short: the minimum is \(shortest)")
    }
    let interval = invocation[intervalFlag] ?? min(.seconds(30), duration)
    guard interval >= shortestInterval else {
      throw CommandFailure("-interval is too short: the minimum is \(shortestInterval)")
    }
    guard interval <= duration else {
      throw CommandFailure(
        "-interval (\(interval)) exceeds -duration (\(duration)): shorten it")
    }
    let wanted = invocation[capture].isEmpty ? targets : invocation[capture].map { aliases[$0] ?? $0 }
    if let unknown = wanted.first(where: { !targets.contains($0) }) {
      throw CommandFailure("Unknown -capture target: \(unknown)")
    }
    let client = try invocation.quietClient()
    let history = try history(invocation, wanted, agent: client.configuration.address)
    let waits = history == nil || invocation[durationFlag] != nil
    let agent = try await explaining("error querying target agent") { try await client.agent.describe() }
    let now = WallClock.seconds
    let path = invocation[output].isEmpty ? "consul-debug-\(fileTime(now))" : invocation[output]
    let console = invocation.console
    console.out(
      "==> Collecting \(wanted.joined(separator: ", ")) of \(agent["Config"]?["NodeName"]?.string ?? "the agent")")
    if waits { console.out("    for \(duration); interrupt to stop earlier.") }
    let files = DebugFiles()
    files.set("index.json", index(agent, wanted, waits ? duration : .zero, interval))
    if wanted.contains("agent") {
      files.set("agent.json", pretty(agent))
      files.set("ports.json", pretty(ports(of: agent)))
    }
    let capture = DebugCapture(client: client, files: files, console: console)
    if wanted.contains("host") { try await capture.fetch("host", "/v1/agent/host") }
    if wanted.contains("members") {
      let isServer = agent["Config"]?["Server"]?.bool == true
      try await capture.fetch("members", "/v1/agent/members", ["wan": isServer ? "1" : nil])
      if isServer { try await capture.fetch("members-lan", "/v1/agent/members") }
    }
    let logFile = agent["DebugConfig"]?["Logging"]?["LogFilePath"]?.string ?? ""
    await history?.capture(logFile: logFile, into: files, console)
    if waits {
      try await capture.follow(wanted, for: duration, every: interval)
    } else {
      try await capture.sample(wanted)
    }
    try save(files, to: path, isArchive: invocation[archive], time: now, console)
    return 0
  }

  /// Nil without `-since`.
  private static func history(_ invocation: Invocation, _ wanted: [String], agent: AgentAddress) throws -> DebugHistory?
  {
    guard let since = invocation[sinceFlag] else { return nil }
    guard since > .zero else { throw CommandFailure("-since must be positive, such as 1h") }
    guard wanted.contains("logs") else { throw CommandFailure("-since applies to the log: add -capture=logs") }
    guard DebugHistory.isLocal(agent) else {
      throw CommandFailure(
        "-since reads logs on this machine: run it on the agent's machine, with an IP address or localhost in "
          + "-http-addr")
    }
    return DebugHistory(start: Timestamp(unixSeconds: WallClock.seconds - since.nanoseconds / 1_000_000_000))
  }

  // MARK: - Files

  private static func index(_ agent: Dynamic, _ targets: [String], _ duration: GoDuration, _ interval: GoDuration)
    -> [UInt8]
  {
    pretty([
      "AgentVersion": .string(agent["Config"]?["Version"]?.string ?? ""), "Duration": .string(duration.description),
      "Interval": .string(interval.description), "Targets": .array(targets.map { .string($0) }),
    ])
  }

  /// The ports that the agent is configured with; -1 for those that are off.
  private static func ports(of agent: Dynamic) -> Dynamic {
    let settings = agent["DebugConfig"]?.object ?? DynamicObject()
    return .object(DynamicObject(settings.filter { $0.key.contains("Port") && $0.value.int != nil }))
  }

  static func pretty(_ json: Dynamic) -> [UInt8] {
    Array(json.json.utf8).withUnsafeBytes { Array(prettyJSON($0)) }
  }

  /// `2026-01-02T03-04-05Z`
  static func fileTime(_ seconds: Int64) -> String {
    Timestamp(unixSeconds: seconds).description.replacing(":", with: "-")
  }

  private static func save(
    _ files: DebugFiles, to path: String, isArchive: Bool, time: Int64, _ console: Console
  ) throws {
    let folder = path.split(separator: "/").last.map(String.init) ?? path
    if isArchive {
      let file = path.hasSuffix(".tar.gz") ? path : path + ".tar.gz"
      let name = folder.hasSuffix(".tar.gz") ? String(folder.dropLast(7)) : folder
      let content = files.all.map { (name: "\(name)/\($0.name)", content: $0.content) }
      try write(try FileArchive.make(content, modified: time), to: file)
      console.out("Saved debug archive: \(file)")
    } else {
      do { try FileSystem.makeDirectory(path, permissions: 0o755) } catch { throw failure(error) }
      for (name, content) in files.all { try write(content, to: "\(path)/\(name)") }
      console.out("Saved debug directory: \(path)")
    }
  }

  /// Never overwrites a file.
  private static func write(_ bytes: [UInt8], to path: String) throws {
    do { try OpenFile(path, .writeNew).write(bytes) } catch { throw failure(error) }
  }

  private static func failure(_ error: SystemError) -> CommandFailure {
    CommandFailure("Cannot write \(error.path): \(error.message)")
  }
}
