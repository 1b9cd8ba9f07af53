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
  private let seenPurges = Atomic(0)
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
    if store.current.tables[Change.history].hasExpiring(now: now) {
      store.write { $0.expireHistory(of: Change.self, now: now) }
    }
    if stored.withLock({ $0 })?.isDueForRewrite(store.current.tables[Change.history], now: now) == true,
      file?.exists == true
    {
      save()
    }
  }

  func applied(through index: UInt64) {
    appliedIndex.store(index, ordering: .releasing)
    stored.withLock { if $0 == nil { $0 = .unknown } }
    let purges = store.current.tables[Change.history].purges
    if seenPurges.exchange(purges, ordering: .relaxed) != purges { worker.run { self.save() } }
  }

  func snapshotWritten() { save() }

  /// Blocks until the history is on disk, or has failed to get there.
  private func save() {
    file?.replace { append in
      let index = appliedIndex.load(ordering: .acquiring)
      let history = store.current.tables[Change.history]
      stored.withLock { $0 = StoredChanges(history, at: WallClock.now()) }
      try HistoryFrame.write(history, through: index, to: append)
    }
  }

  /// Adds as much of the snapshot's history as the file has.
  func restore(into tables: inout Tables, snapshotIndex index: UInt64) {
    let logs = file?.read { try HistoryFrame<Change>.read($0, upTo: index) } ?? []
    // After an operator's restore, the file has the values of a past that is gone.
    if logs.isEmpty { file?.remove() }
    tables[Change.history] = History(logs, snapshotIndex: index)
    tables.keepHistory(of: Change.self, store.current.tables[Change.history].rules)
    seenPurges.store(0, ordering: .relaxed)
    // Until the state is replaced, a rewrite would store the old history again.
    stored.withLock { $0 = nil }
  }

  func recordMetrics(in registry: MetricsRegistry) {
    registry.gauge(sizeMetric).set(Double(store.current.tables[Change.history].size))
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

  init(_ history: History<some LoggedChange>, at time: Timestamp) {
    oldestIndexes = history.logs.map(\.oldestIndex)
    isEmpty = history.size == 0
    self.time = time
  }

  /// A busy cluster drops changes all the time, so rewrites are spaced.
  func isDueForRewrite(_ history: History<some LoggedChange>, now: Timestamp) -> Bool {
    guard !isEmpty, oldestIndexes != history.logs.map(\.oldestIndex) else { return false }
    let delay = history.rules.map(\.duration).filter { $0 > .zero }.reduce(Self.delayMax, min)
    return time.map { now.since($0) >= delay || now < $0 } ?? true
  }
}
