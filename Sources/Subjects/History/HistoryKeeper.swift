import Basics
import Model
import NIOCore
import ProconsulStore
import ProconsulKernel
import ProconsulSubjectAPI
import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// Looks after one of this server's histories: carries it across snapshots and restarts, and drops what is too old.
///
/// The file (wire/snapshot.md, "The history of keys") is written with each snapshot. The log after that snapshot yields the later
/// changes again.
final class HistoryKeeper<Change: LoggedChange>: ServerTask {
  private static var period: TimeAmount { .seconds(5) }

  private let store: StateStore
  private let file: AttachmentFile?
  /// For work that waits for the disk, or for the thread that applies commands.
  private let worker: WorkerThread
  private let sizeMetric: String
  /// The last applied entry of any kind. It is set after the state, so the state is never behind it.
  private let appliedIndex = Atomic<UInt64>(0)
  /// The log index up to which values that were purged, or deleted with their namespace, have left the file.
  private let seenErasure = Atomic<UInt64>(0)
  /// Nil until the file has been read or found useless.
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

  /// Adds as much of the snapshot's history as the file has.
  func restore(into tables: inout Tables, snapshotIndex index: UInt64) {
    let logs = file?.read { try HistoryFrame<Change>.read($0, upTo: index) } ?? [:]
    // After an operator's restore, the file has the values of a past that is gone.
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

/// What the file holds, so that values do not stay there beyond their retention when no snapshot is taken.
private struct StoredChanges {
  /// From before this process.
  static let unknown = StoredChanges()
  private static let delayMax = GoDuration.minutes(5)

  /// Of each log.
  private var oldestIndexes: [UInt64] = []
  private var isEmpty = false
  private var time: Timestamp?

  private init() {}

  init(_ history: NamespaceHistories<some LoggedChange>, at time: Timestamp) {
    oldestIndexes = history.oldestIndexes
    isEmpty = history.size == 0
    self.time = time
  }

  /// A busy cluster drops changes all the time, so rewrites are spaced.
  func isDueForRewrite(_ history: NamespaceHistories<some LoggedChange>, now: Timestamp) -> Bool {
    guard !isEmpty, oldestIndexes != history.oldestIndexes else { return false }
    let delay = history.rules.map(\.duration).filter { $0 > .zero }.reduce(Self.delayMax, min)
    return time.map { now.since($0) >= delay || now < $0 } ?? true
  }
}
