import Basics
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulTelemetry
import Synchronization

/// Records when this server last ran, in `server_metadata.json` in the data directory. A server that was offline for longer
/// than `server_rejoin_age_max` does not rejoin: it may have been decommissioned, and its stale state would disrupt the others.
final class LastSeenFile: Sendable {
  /// How often the time is saved.
  private static let interval = Duration.seconds(3600)

  private let path: String
  private let ageMax: GoDuration
  private let stored = Mutex<Int64?>(nil)

  /// The time in the file, once it has been checked or updated.
  var time: Int64? { stored.withLock { $0 } }

  /// Nil on client agents and in development mode.
  init?(_ configuration: RuntimeConfiguration, dataDirectory: String?) {
    guard configuration.isServer, let dataDirectory else { return nil }
    path = dataDirectory + "/server_metadata.json"
    ageMax = configuration.serverRejoinAgeMax
  }

  /// - Parameter now: seconds since 1970.
  /// - Throws: `AgentError.configuration` if the server was offline for too long.
  func check(now: Int64 = LastSeenFile.now) throws(AgentError) {
    guard let text = try SmallFile.read(path) else { return }
    guard let seen = (try? Dynamic(json: Array(text.utf8)))?["last_seen_unix"]?.int else {
      return LogOutput.logger("agent").warning(
        "ignoring a damaged file; the server starts regardless of server_rejoin_age_max",
        metadata: ["file": "\(path)", "reason": "it is not JSON with the number last_seen_unix"])
    }
    stored.withLock { $0 = seen }
    let (age, overflow) = now.subtractingReportingOverflow(seen)
    guard !overflow, age > ageMax.nanoseconds / 1_000_000_000 else { return }
    throw .configuration(
      "refusing to rejoin cluster: this server last ran more than server_rejoin_age_max (\(ageMax)) ago, "
        + "and its stale state could disrupt the others. Empty its data directory, or delete \(path) to start "
        + "with the existing data")
  }

  /// Saves the current time.
  func update(now: Int64 = LastSeenFile.now) throws(AgentError) {
    try SmallFile.replace(path, with: "{\"last_seen_unix\":\(now)}")
    stored.withLock { $0 = now }
  }

  /// Saves the time periodically until the task is cancelled.
  func keepUpdating(_ logger: Logger) async {
    while !Task.isCancelled {
      do throws(AgentError) {
        try update()
      } catch {
        logger.error("failed to save the time this server last ran", metadata: ["error": "\(error)"])
      }
      try? await Task.sleep(for: Self.interval)
    }
  }

  static var now: Int64 { WallClock.seconds }
}
