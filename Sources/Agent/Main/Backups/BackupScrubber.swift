import Logging
import Model
import NIOPosix
import ProconsulSnapshotArchive
import ProconsulSystem
import ProconsulTelemetry
import Synchronization
import SystemPackage

/// Reads the local snapshots over and over, so that damage is found while the state can still be saved again.
final class BackupScrubber: Sendable {
  /// The CPU time of one step.
  private static let step = Duration.milliseconds(5)
  /// The rest between two passes, on top of that after each step.
  private static let passPause = Duration.seconds(20)
  private static let labels = [MetricLabel("file", "backup")]

  private let folder: ArchiveFolder
  private let serverName: String
  private let findings: FindingBoard
  private let logger: Logger
  /// The damaged archives for which no replacement has been saved yet.
  private let pending = Mutex<Set<ArchiveID>>([])

  init(_ folder: ArchiveFolder, serverName: String, findings: FindingBoard, logger: Logger) {
    self.folder = folder
    self.serverName = serverName
    self.findings = findings
    self.logger = logger
  }

  /// The rest that keeps work of this CPU time at a third of a percent of a core. The allowance covers the switches
  /// between threads, which the time does not include.
  static func pause(after cpuTime: Duration) -> Duration { (cpuTime + .microseconds(200)) * 300 }

  var awaitingReplacement: Set<ArchiveID> { pending.withLock { $0 } }

  /// Runs until the task is cancelled.
  func run() async {
    repeat {
      // A directory that cannot be listed is reported by the next attempt to save.
      let archives = (try? await paced { [folder] in try folder.archives() }) ?? []
      for archive in archives.sorted(by: { $0.id > $1.id }) where !archive.id.isEncrypted && !Task.isCancelled {
        if !folder.isKnownToBeDamaged(archive) { await verify(archive) }
      }
    } while (try? await Task.sleep(for: Self.passPause)) != nil
  }

  private func verify(_ archive: StoredArchive) async {
    let path = folder.place(of: archive.id)
    do {
      let verification = try await paced { try ArchiveVerification(path) }
      var isFinished = false
      while !isFinished {
        isFinished = try await paced {
          let progress = try verification.advance(for: Self.step)
          MetricsRegistry.shared.counter("storage.verified_bytes").increment(by: progress.bytes)
          return progress.isFinished
        }
      }
      folder.record(archive, isWhole: true)
    } catch {
      // Other errors say nothing about the content: retention may have deleted the file, or descriptors have run out.
      guard error is SnapshotArchiveError || (error as? SystemError)?.code == .ioError else { return }
      folder.record(archive, isWhole: false)
      MetricsRegistry.shared.counter("storage.damage.found", Self.labels).increment()
      logger.error(
        "a local snapshot is damaged, will save a new one", metadata: ["file": "\(path)", "error": "\(error)"])
      changePending { $0.insert(archive.id) }
    }
  }

  /// Runs blocking work on the thread pool, and then rests in proportion to its cost, also if it has failed.
  private func paced<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    let (result, cost) = try await NIOThreadPool.singleton.runIfActive {
      let start = SystemThread.cpuTime
      let result = Result { try work() }
      return (result, SystemThread.cpuTime - start)
    }
    try await Task.sleep(for: Self.pause(after: cost))
    return try result.get()
  }

  /// Retires damaged archives once a later one is on disk. Until then they keep their names, so that a recovery cannot
  /// overlook that the newest state is missing. Blocks.
  func didReplace(_ damaged: Set<ArchiveID>) {
    guard !damaged.isEmpty else { return }
    do {
      try folder.setAside(damaged)
    } catch {
      logger.warning("cannot rename a damaged local snapshot", metadata: ["error": "\(error)"])
    }
    MetricsRegistry.shared.counter("storage.damage.repaired", Self.labels).increment(by: damaged.count)
    logger.info("saved a local snapshot in place of the damaged ones", metadata: ["damaged": "\(damaged.count)"])
    changePending { $0.subtract(damaged) }
  }

  private func changePending(_ change: (inout Set<ArchiveID>) -> Void) {
    pending.withLock { pending in
      change(&pending)
      let damage = pending.sorted().map {
        Finding(
          "backups", .warning, "The snapshot \(folder.place(of: $0)) of \(serverName) is damaged.",
          remedy: "The server replaces it as soon as it is up to date with a leader and can save. Check its disk.")
      }
      findings.set(damage, for: "damaged backups")
    }
  }
}
