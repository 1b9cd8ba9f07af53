import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulKernel
import ProconsulRaft
import ProconsulServer
import ProconsulSnapshotArchive
import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// Saves snapshots on a server's own disk, with the same file names and retention as the snapshot agent. Every server
/// saves its own snapshots, so any one disk is enough to recover the datacenter.
final class LocalSnapshots: Sendable {
  private static let retryPause = GoDuration.seconds(30)

  private let server: ServerNode
  private let options: RuntimeConfiguration.LocalSnapshots
  private let folder: ArchiveFolder
  private let scrubber: BackupScrubber
  private let findings: FindingBoard
  private let loop: any EventLoop
  private let isRequested = Atomic(false)
  private let logger = LogOutput.logger("agent.local_snapshots")

  /// Returns nil on a client agent, or if local snapshots are disabled.
  init?(_ configuration: RuntimeConfiguration, _ server: ServerNode?, findings: FindingBoard, on loop: any EventLoop) {
    guard let server, configuration.localSnapshots.interval > .zero else { return nil }
    self.server = server
    options = configuration.localSnapshots
    folder = ArchiveFolder(options.path.isEmpty ? configuration.dataDirectory + "/backups" : options.path)
    scrubber = BackupScrubber(folder, serverName: server.settings.member.name, findings: findings, logger: logger)
    self.findings = findings
    self.loop = loop
  }

  /// Requests a snapshot ahead of schedule, because the earlier snapshots contain keys that the agents no longer
  /// accept.
  func request() { isRequested.store(true, ordering: .relaxed) }

  /// Runs until the task is cancelled.
  func run() async {
    await withDiscardingTaskGroup { tasks in
      tasks.addTask { await self.scrubber.run() }
      await keepSaving()
    }
  }

  private func keepSaving() async {
    var newest = try? await NIOThreadPool.singleton.runIfActive { [folder] in
      ArchiveRetention.latest(
        of: try folder.archives(), now: ArchiveID(nanoseconds: WallClock.nanoseconds), isWhole: folder.isWhole,
        position: folder.position)
    }
    var due = max(newest?.time.adding(options.interval) ?? WallClock.now(), WallClock.now())
    var earliest = WallClock.now()
    if let newest { reportSuccess(newest) }
    repeat {
      let now = WallClock.now()
      let isMisdated = newest.map { $0.time > now.adding(Self.retryPause) } ?? false
      if isRequested.exchange(false, ordering: .relaxed) || isMisdated || !scrubber.awaitingReplacement.isEmpty {
        due = min(due, now)
      }
      // The clock may have been set back.
      due = min(due, now.adding(options.interval))
      earliest = min(earliest, now.adding(Self.retryPause))
      MetricsRegistry.shared.gauge("local_snapshots.overdue").set(max(now.since(due).inSeconds, 0))
      // A snapshot of an old or empty state must not replace good snapshots.
      guard now >= due, now >= earliest, server.raft.leader != nil, await server.catchUpWithLeader() else { continue }
      do {
        let saved = try await save()
        newest = saved
        reportSuccess(saved)
        due = now.adding(options.interval)
      } catch {
        if Task.isCancelled { return }
        earliest = now.adding(min(Self.retryPause, options.interval))
        reportFailure(error)
      }
    } while (try? await Task.sleep(for: .seconds(1))) != nil
  }

  private func save() async throws -> ArchiveID {
    let pool = NIOThreadPool.singleton
    let id = ArchiveID(nanoseconds: WallClock.nanoseconds)
    let damaged = scrubber.awaitingReplacement
    // The name includes the Raft ID, because servers may share a network volume. A crash leaves one partial file, which
    // the next attempt replaces.
    let partial = "\(folder.folder)/\(server.raftID).partial"
    let output = try await pool.runIfActive { [self] in
      // A configured directory is not created, since that would hide a volume that is not mounted.
      if options.path.isEmpty { try DataDirectory.make(folder.folder) }
      try? FileSystem.removeFile(partial)
      return try OpenFile(partial, .writeNew)
    }
    defer { Agent.onOwnThread { try? FileSystem.removeFile(partial) } }
    var query = QueryOptions(in: .default)
    query.consistency = .stale
    let archive = try await CancellableCall<Answer<any SnapshotArchiveStream>>().result { [query] completion in
      server.saveSnapshot(query, on: loop, completion)
      return nil
    }.value
    while let piece = try await next(of: archive) { try await pool.runIfActive { try output.write(piece) } }
    try await pool.runIfActive { [self] in
      try output.synchronize()
      try ArchiveFolder.verify(partial)
      try folder.add(partial, as: id)
      scrubber.didReplace(damaged)
      let retention = ArchiveRetention(
        try folder.archives(), keeping: options.retain, now: id, isWhole: folder.isWhole, position: folder.position)
      for surplus in retention.surplus { try folder.remove(surplus) }
    }
    return id
  }

  private func next(of archive: any SnapshotArchiveStream) async throws -> [UInt8]? {
    try await CancellableCall<[UInt8]?>().result { completion in
      archive.next(on: loop, completion)
      return nil
    }
  }

  private func reportSuccess(_ id: ArchiveID) {
    logger.debug("the newest local snapshot", metadata: ["file": "\(folder.place(of: id))"])
    let text = "\(server.settings.member.name) saved its last snapshot at \(Timestamp(seconds: id.time.seconds))."
    findings.set([Finding("backups", .passing, text)], for: "backups")
  }

  private func reportFailure(_ error: any Error) {
    logger.error("cannot save a local snapshot, will retry", metadata: ["error": "\(error)"])
    let finding = Finding(
      "backups", .warning, "\(server.settings.member.name) cannot save its snapshots: \(error).",
      remedy: """
        Check that \(folder.folder) exists on that server, that the agent is allowed to write to it, and that the \
        disk has free space.
        """)
    findings.set([finding], for: "backups")
  }
}
