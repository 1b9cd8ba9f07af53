import Basics
import Logging
import ProconsulTelemetry

// Damage that is found while a server runs. Its memory has the state, the entries that are not applied yet, and the term, so it
// writes the files anew without asking anybody.

/// The background verification of a server's files, and the damage that is not repaired yet.
struct Scrubbing: Sendable {
  /// Between two pieces, in nanoseconds.
  static let pause: UInt64 = 1_000_000_000

  /// Nil between two passes.
  var scrubber: Scrubber?
  /// Nil while a job has the scrubber, and for storage in memory.
  var nextPieceAt: MonotonicInstant?
  /// When to go on with the repairs; nil if there is nothing to repair.
  var mendAt: MonotonicInstant?
  var unrepaired: [StorageDamage.File] = []
  /// Whether the newest snapshot must not be used or reused.
  var isSnapshotDamaged = false
  /// See `finishRepairs`.
  var waiting: [@Sendable () -> Void] = []

  var nextDeadline: MonotonicInstant { min(nextPieceAt ?? .never, mendAt ?? .never) }
}

extension Replica {
  func scrubIfDue() {
    if let due = scrubbing.mendAt, due <= now { mend() }
    guard let due = scrubbing.nextPieceAt, due <= now else { return }
    scrubbing.nextPieceAt = nil
    let scrubber = scrubbing.scrubber ?? newScrubber
    emit(job: { [storage, post, bytesMax = options.limits.scrubBytesPerSecond] in
      var scrubber = scrubber
      let findings = scrubber.advance(storage, bytesMax: bytesMax)
      post(.scrubbed(scrubber, findings))
    })
  }

  func scrubbed(_ scrubber: Scrubber, _ findings: [Scrubber.Finding]) {
    scrubbing.scrubber = scrubber.isDone ? nil : scrubber
    scrubbing.nextPieceAt = now + (scrubber.isDone ? options.limits.scrubInterval.clampedNanoseconds : Scrubbing.pause)
    found(findings)
  }

  private var newScrubber: Scrubber {
    Scrubber(
      expecting: .init(
        term: core.term > 0, commit: storedCommit.exists, clusterID: cluster != nil, snapshot: latestSnapshot?.name))
  }

  /// Looks for deleted files now. Writes to an open file succeed after its deletion, and are gone when the process ends.
  func glanceAtFiles() {
    if storage.commit != nil { found(newScrubber.glance(at: storage)) }
  }

  /// Completes once no file is known to lack what only this process's memory has.
  func finishRepairs(_ completion: @escaping @Sendable () -> Void) {
    glanceAtFiles()
    scrubbing.waiting.append(completion)
    mend()
  }

  private func found(_ findings: [Scrubber.Finding]) {
    for finding in findings {
      switch finding {
      case .file(let damage): found(damage)
      case .snapshot(let name, let error): snapshotDamaged(name, error)
      }
    }
    if storage.log.damage != nil { mendSoon() }
  }

  func found(_ damage: StorageDamage) {
    guard !scrubbing.unrepaired.contains(damage.file) else { return }
    scrubbing.unrepaired.append(damage.file)
    RaftMetrics.damageFound(in: damage.file).increment()
    options.logger.error(
      "a file is damaged, repairing it; replace the disk if this happens again",
      metadata: ["file": "\(damage.file.rawValue)", "error": "\(damage.error)"])
    mendSoon()
  }

  func snapshotDamaged(_ name: String, _ error: StorageError) {
    // A newer snapshot may have displaced it while it was read.
    let isLatest = name == latestSnapshot?.name
    guard isLatest || (try? storage.snapshots.names().contains(name)) == true else { return }
    storage.snapshots.condemn(name)
    if isLatest { scrubbing.isSnapshotDamaged = true }
    found(StorageDamage(file: .snapshot, error: error))
  }

  func mendSoon() { scrubbing.mendAt = min(scrubbing.mendAt ?? .never, now + 1) }

  private func mend() {
    if let damage = storage.log.damage { found(StorageDamage(file: .log, error: damage.error)) }
    for file in scrubbing.unrepaired where isMended(file) {
      scrubbing.unrepaired.removeAll { $0 == file }
      RaftMetrics.damageRepaired(in: file).increment()
      options.logger.info("a damaged file is repaired", metadata: ["file": "\(file.rawValue)"])
    }
    scrubbing.mendAt = scrubbing.unrepaired.isEmpty ? nil : now + Scrubbing.pause
    guard storage.log.damage == nil, !scrubbing.isSnapshotDamaged else { return }
    for completion in exchange(&scrubbing.waiting, with: []) { completion() }
  }

  /// Takes the next step of a repair.
  private func isMended(_ file: StorageDamage.File) -> Bool {
    switch file {
    case .term: (try? storage.term.store(core.hardState)) != nil && core.hardState.loss?.includesVotes != true
    case .clusterID: cluster.map { (try? storage.cluster?.store($0)) != nil } ?? false
    case .commit: (try? storage.commit?.store(storedCommit.content)) != nil
    case .snapshot: mendSnapshots()
    case .log: mendLog()
    }
  }

  /// A new snapshot takes the place of the condemned ones.
  private func mendSnapshots() -> Bool {
    guard !core.hardState.isIncomplete else { return false }
    guard scrubbing.isSnapshotDamaged || storage.snapshots.hasCondemned else { return true }
    if submittedIndex > 0 { snapshotForRepair() }
    return false
  }

  private func mendLog() -> Bool {
    guard let damage = storage.log.damage else { return !core.hardState.isIncomplete }
    if damage.isInUse { logQueue.append(.beginSegment) }
    // Even if this is not far enough yet: a follower that needs a damaged entry then gets the snapshot.
    step(.compactLog(through: min(damage.through, core.log.snapshotIndex)))
    if core.log.baseIndex >= damage.through {
      logQueue.append(.compact(through: core.log.baseIndex))
    } else if core.log.snapshotIndex < min(damage.through, submittedIndex) {
      snapshotForRepair()
    }
    return false
  }

  /// On a full disk, each attempt takes all free space for a moment.
  private func snapshotForRepair() {
    if snapshotFailedAt.map({ now.since($0) >= 10 * Scrubbing.pause }) ?? true { snapshotNeeded() }
  }

  /// Opens a snapshot for somebody else, and learns from the reader if it is damaged.
  func openSnapshot(_ metadata: SnapshotMetadata) throws(StorageError) -> any SnapshotReader {
    do {
      return WatchedReader(try storage.snapshots.open(metadata)) { [post] in post(.snapshotDamaged(metadata.name, $0)) }
    } catch {
      if error.isDamage { snapshotDamaged(metadata.name, error) }
      throw error
    }
  }
}

private final class WatchedReader: SnapshotReader {
  private let reader: any SnapshotReader
  private let report: @Sendable (StorageError) -> Void

  init(_ reader: any SnapshotReader, report: @escaping @Sendable (StorageError) -> Void) {
    self.reader = reader
    self.report = report
  }

  var metadata: SnapshotMetadata { reader.metadata }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    do {
      return try reader.read(into: buffer)
    } catch let error as StorageError where error.isDamage {
      report(error)
      throw error
    }
  }
}
