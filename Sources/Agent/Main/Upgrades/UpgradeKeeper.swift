import Basics
import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulKernel
import ProconsulOperator
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import ProconsulTelemetry
import Synchronization

/// Stamps the data directory with the datacenter's format. On a server, it also announces the format, counts the grace period,
/// and has the leader raise the format when that has ended.
struct UpgradeKeeper {
  private static let interval = Duration.seconds(1)
  /// Seconds between attempts after a failure. An attempt to raise the format writes a whole snapshot.
  private static let retryPause: Int64 = 60

  private let agent: Agent
  private let stamp: FormatStamp
  private let periodPath: String
  private var stamped: DataFormat?
  private var onDisk: DataFormat
  private var period: GracePeriod
  private var storedPeriod: GracePeriod?
  private var nextWrite = ContinuousClock.now
  private var nextRaise = ContinuousClock.now
  private let logger = LogOutput.logger("agent.upgrade")

  /// Nil without a data directory.
  init?(_ agent: Agent) {
    let folder = agent.configuration.dataDirectory
    guard !folder.isEmpty else { return nil }
    self.agent = agent
    stamp = FormatStamp(dataDirectory: folder)
    onDisk = (try? stamp.check()) ?? .unnumbered
    periodPath = "\(folder)/upgrade.json"
    period = GracePeriod(resuming: try? SmallFile.read(periodPath), lastSeen: agent.lastSeen?.time)
  }

  /// Runs until the task is cancelled, and then updates the files one last time.
  mutating func run() async {
    while true {
      let isLastRound = Task.isCancelled
      let progress = FormatProgress(agent.members.servers)
      // A client agent may be older than its servers.
      let format = agent.server?.store.current.tables.format ?? min(progress.format ?? .unnumbered, .newest)
      if let server = agent.server, server.store.current.appliedIndex > 0 { announce(format, progress) }
      await store(format)
      if isLastRound || (agent.server == nil && stamped == .newest) { return }
      if format < .newest, let end = period.end, let due = progress.due, WallClock.seconds >= max(end, due) {
        await raise()
      }
      try? await Task.sleep(for: Self.interval)
    }
  }

  private mutating func announce(_ format: DataFormat, _ progress: FormatProgress) {
    period.update(
      isWaiting: format < .newest && progress.servers(below: .newest).isEmpty, now: WallClock.seconds,
      lastSeen: agent.lastSeen?.time ?? 0)
    let claim = FormatClaim(format, due: period.end, lost: onDisk > format ? onDisk : nil)
    if agent.members.setOwnFormat(claim) { agent.pools.announceCluster() }
  }

  private mutating func store(_ format: DataFormat) async {
    guard format != stamped || period != storedPeriod, ContinuousClock.now >= nextWrite else { return }
    let failure = Mutex<String?>(nil)
    await Agent.offLoops { [stamp, period, periodPath, raft = agent.server?.raft] in
      do {
        if try stamp.check() < format { try stamp.write(format) }
        if format > .unnumbered { try raft?.lockOutEarlierReleases() }
        if period.end != nil { return try SmallFile.replace(periodPath, with: period.json) }
        if try SmallFile.read(periodPath) != nil { SmallFile.remove(periodPath) }
      } catch {
        failure.withLock { $0 = "\(error)" }
      }
    }
    guard let failure = failure.withLock({ $0 }) else {
      stamped = format
      onDisk = max(onDisk, format)
      storedPeriod = period
      return
    }
    nextWrite = .now + .seconds(Self.retryPause)
    logger.warning("cannot record the data format in the data directory", metadata: ["error": "\(failure)"])
  }

  private mutating func raise() async {
    guard let server = agent.server, server.isLeader, ContinuousClock.now >= nextRaise else { return }
    do {
      _ = try await server.formatRaiser.raise()
    } catch {
      nextRaise = .now + .seconds(Self.retryPause)
      logger.warning("cannot finish the upgrade, will retry", metadata: ["error": "\(error)"])
    }
  }
}
