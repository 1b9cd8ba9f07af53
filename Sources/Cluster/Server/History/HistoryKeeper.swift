import Basics
import Dispatch
import Model
import NIOCore
import ProconsulStore
import ProconsulSubjects
import Synchronization

/// Looks after this server's history of keys: carries it across snapshots and restarts, and drops what is too old.
final class HistoryKeeper: Sendable {
  private static let period = TimeAmount.seconds(5)

  private let store: StateStore
  private let file: HistoryFile?
  /// For work that waits for the disk, or for the thread that applies commands.
  private let queue = DispatchQueue(label: "key-history", qos: .utility)
  /// The last applied entry of any kind. It is set after the state, so the state is never behind it.
  private let appliedIndex = Atomic<UInt64>(0)
  private let seenPurges = Atomic(0)
  /// Held while the history is replaced, so that new rules are not lost.
  private let rules: Mutex<[RetentionRule]>
  /// Nil until the file has been read or found useless.
  private let stored = Mutex<StoredChanges?>(nil)
  private let timer = Mutex<RepeatedTask?>(nil)

  /// - Parameter file: nil keeps the history in memory only.
  init(_ store: StateStore, rules: [RetentionRule] = [RetentionRule()], file: HistoryFile? = nil) {
    self.store = store
    self.file = file
    self.rules = Mutex(rules)
    setRules(rules)
  }

  func start(on loop: any EventLoop) {
    let task = loop.scheduleRepeatedTask(initialDelay: Self.period, delay: Self.period) { [weak self, queue] _ in
      guard let self else { return }
      queue.async { self.expire(now: WallClock.now()) }
    }
    timer.withLock { $0 = task }
  }

  /// Returns once nothing is written any more.
  func stop() {
    timer.withLock { $0.take() }?.cancel()
    queue.sync {}
  }

  func setRules(_ new: [RetentionRule]) {
    rules.withLock { rules in
      rules = new
      store.write { $0.tables.keyHistory.follow(new) }
    }
  }

  func expire(now: Timestamp) {
    if store.current.tables.keyHistory.hasExpiring(now: now) { store.write { $0.expireKeyHistory(now: now) } }
    if stored.withLock({ $0 })?.isDueForRewrite(store.current.tables.keyHistory, now: now) == true, file?.exists == true
    {
      save()
    }
  }

  /// Called after each batch, on the thread that applies it.
  func applied(through index: UInt64) {
    appliedIndex.store(index, ordering: .releasing)
    stored.withLock { if $0 == nil { $0 = .unknown } }
    let purges = store.current.tables.keyHistory.purges
    if seenPurges.exchange(purges, ordering: .relaxed) != purges { queue.async { self.save() } }
  }

  /// Blocks until the history is on disk, or has failed to get there.
  func save() {
    file?.save {
      let index = appliedIndex.load(ordering: .acquiring)
      let history = store.current.tables.keyHistory
      stored.withLock { $0 = StoredChanges(history, at: WallClock.now()) }
      return (history, index)
    }
  }

  /// Replaces the state by that of a snapshot, with as much of its history as the file has.
  func replaceState(with state: RestoredState, snapshotIndex index: UInt64) {
    let logs = file?.load(upTo: index) ?? []
    // After a restore, it has the values of a past that is gone.
    if logs.isEmpty { file?.remove() }
    rules.withLock { rules in
      store.replace(with: state.adding { $0.keyHistory = KeyHistory(logs, snapshotIndex: index, rules: rules) })
    }
    seenPurges.store(0, ordering: .relaxed)
    appliedIndex.store(index, ordering: .releasing)
    stored.withLock { $0 = .unknown }
  }
}

/// What the file holds, so that values do not stay there beyond their retention when no snapshot is taken.
private struct StoredChanges {
  /// From before this process.
  static let unknown = StoredChanges()
  private static let longestDelay = GoDuration.minutes(5)

  /// Of each log.
  private var oldestIndexes: [UInt64] = []
  private var isEmpty = false
  private var time: Timestamp?

  private init() {}

  init(_ history: KeyHistory, at time: Timestamp) {
    oldestIndexes = history.logs.map(\.oldestIndex)
    isEmpty = history.size == 0
    self.time = time
  }

  /// A busy cluster drops changes all the time, so rewrites are spaced.
  func isDueForRewrite(_ history: KeyHistory, now: Timestamp) -> Bool {
    guard !isEmpty, oldestIndexes != history.logs.map(\.oldestIndex) else { return false }
    let delay = history.rules.map(\.duration).filter { $0 > .zero }.reduce(Self.longestDelay, min)
    return time.map { now.since($0) >= delay || now < $0 } ?? true
  }
}
