import Basics
import Model
import NIOCore
import ProconsulStore
import ProconsulKernel
import ProconsulSubjectAPI
import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// Maintains one of this server's histories: preserves it across snapshots and restarts, and drops expired changes.
///
/// The file (wire/snapshot.md, "The history of keys") is written with each snapshot. Replaying the Raft log after that
/// snapshot recreates the later changes.
final class HistoryKeeper<Change: LoggedChange>: ServerTask {
  private static var period: TimeAmount { .seconds(5) }

  private let store: StateStore
  private let file: AttachmentFile?
  /// For work that waits for the disk, or for the thread that applies commands.
  private let worker: WorkerThread
  private let sizeMetric: String
  /// The last applied entry of any kind. It is set after the state, so the state is never behind it.
  private let appliedIndex = Atomic<UInt64>(0)
  /// The log index up to which purged values, and values deleted with their namespace, have been removed from the file.
  private let seenErasure = Atomic<UInt64>(0)
  /// What the file holds; nil until the file has been read or found unusable.
  private let stored = Mutex<StoredChanges?>(nil)
  private let timer = Mutex<RepeatedTask?>(nil)

  init(_ server: ServerTaskContext, file: AttachmentFile?, thread: String, sizeMetric: String) {
    store = server.store
    self.file = file
    worker = WorkerThread(name: thread)
    self.sizeMetric = sizeMetric
    reload(server.settings)
  }

  func start(on loop: any EventLoop) {
    let task = loop.scheduleRepeatedTask(initialDelay: Self.period, delay: Self.period) { [weak self, worker] _ in
      guard let self else { return }
      worker.run { self.expire(now: WallClock.now()) }
    }
    timer.withLock { $0 = task }
  }

  func stop() {
    timer.withLock { $0.take() }?.cancel()
    worker.runAndWait()
  }

  func reload(_ settings: Components) {
    store.write { $0.tables.keepHistory(of: Change.self, Change.rules(in: settings)) }
  }

  func expire(now: Timestamp) {
    let histories = NamespaceHistories<Change>(store.current.tables)
    let fairLimits = histories.fairSizeLimits
    for (scope, history) in histories.all {
      let limits = scope.isDefault ? [] : fairLimits
      guard history.exceeds(limits) || history.hasExpiring(now: now) else { continue }
      store.write { $0.within(scope) { $0.expireHistory(of: Change.self, now: now, sizeLimits: limits) } }
    }
    if stored.withLock({ $0 })?.isDueForRewrite(NamespaceHistories<Change>(store.current.tables), now: now) == true,
      file?.exists == true
    {
      save()
    }
  }

  func applied(through index: UInt64) {
    appliedIndex.store(index, ordering: .releasing)
    stored.withLock { if $0 == nil { $0 = .unknown } }
    let erasure = Self.lastErasure(in: store.current.tables)
    if seenErasure.exchange(erasure, ordering: .relaxed) != erasure { worker.run { self.save() } }
  }

  private static func lastErasure(in tables: Tables) -> UInt64 {
    max(tables[Change.history].lastPurge, tables.anyRemovalIndex)
  }

  func snapshotWritten() { save() }

  /// Blocks until the history is on disk, or has failed to get there.
  private func save() {
    let index = appliedIndex.load(ordering: .acquiring)
    file?.update(through: index) { append in
      let histories = NamespaceHistories<Change>(store.current.tables)
      stored.withLock { $0 = StoredChanges(histories, at: WallClock.now()) }
      for (scope, history) in histories.all { try HistoryFrame.write(history, of: scope, through: index, to: append) }
    }
  }

  /// Restores as much of the snapshot's history as the file contains.
  func restore(into tables: inout Tables, snapshotIndex index: UInt64) {
    let logs = file?.read { try HistoryFrame<Change>.read($0, upTo: index) } ?? [:]
    // After an operator's restore, the file holds values from a history that no longer applies.
    if logs.isEmpty { file?.remove() }
    tables.changeEachNamespace { $0[Change.history] = History(logs[$0.scope] ?? [], snapshotIndex: index) }
    tables.keepHistory(of: Change.self, store.current.tables[Change.history].rules)
    seenErasure.store(Self.lastErasure(in: tables), ordering: .relaxed)
    // Until the state is replaced, a rewrite would store the old history again.
    stored.withLock { $0 = nil }
  }

  func recordMetrics(in registry: MetricsRegistry) {
    registry.gauge(sizeMetric).set(Double(NamespaceHistories<Change>(store.current.tables).size))
  }
}

/// Tracks what the file holds, so that values do not stay there beyond their retention when no snapshot is taken.
private struct StoredChanges {
  /// Stands for a file that an earlier process wrote.
  static let unknown = StoredChanges()
  private static let delayMax = GoDuration.minutes(5)

  /// The oldest index of each log.
  private var oldestIndexes: [UInt64] = []
  private var isEmpty = false
  private var time: Timestamp?

  private init() {}

  init(_ history: NamespaceHistories<some LoggedChange>, at time: Timestamp) {
    oldestIndexes = history.oldestIndexes
    isEmpty = history.size == 0
    self.time = time
  }

  /// A busy cluster drops changes all the time, so rewrites are spaced out.
  func isDueForRewrite(_ history: NamespaceHistories<some LoggedChange>, now: Timestamp) -> Bool {
    guard !isEmpty, oldestIndexes != history.oldestIndexes else { return false }
    let delay = history.rules.map(\.duration).filter { $0 > .zero }.reduce(Self.delayMax, min)
    return time.map { now.since($0) >= delay || now < $0 } ?? true
  }
}
