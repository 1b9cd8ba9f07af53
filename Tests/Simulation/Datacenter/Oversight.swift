import Model
import ProconsulSubjectTestSupport
import Synchronization

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// The checker's global view of the datacenter.
final class Oversight: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  let checker = SafetyChecker()
  var watchesAnswered = 0
  var expiredKeys = 0
  var views = 0
  /// Namespaces whose deletion took several commands.
  var vacated = 0
  private(set) var expiredCount = 0
  /// The highest index returned to any client.
  private(set) var toldIndex: LogIndex = 0
  /// The last successful renewal of each session, by the time of the request, and its TTL.
  private var sessions: [String: (renewed: UInt64, ttl: UInt64)] = [:]
  private var abandoned: Set<String> = []
  private var known: Set<String> = []

  // MARK: Leaders

  private var takeovers: [(term: Term, at: UInt64)] = []

  func tookOver(term: Term, at now: UInt64) { takeovers.append((term, now)) }

  /// When the first leader after that of a term took over.
  func succession(of term: Term) -> UInt64? { takeovers.first { $0.term > term }?.at }

  // MARK: Sessions

  func renewed(_ session: String, askedAt: UInt64, ttl: UInt64) {
    sessions[session] = (max(askedAt, sessions[session]?.renewed ?? 0), ttl)
  }

  /// The owner requested its end.
  func abandoned(_ session: String) { abandoned.insert(session) }

  /// Sessions that ended on a server. The first server to apply it determines the time.
  func ended(_ ids: [String], at now: UInt64) {
    for id in ids where known.insert(id).inserted {
      guard !abandoned.contains(id), let session = sessions[id] else { continue }
      expiredCount += 1
      if now < session.renewed &+ session.ttl {
        checker.report("session \(id) ended \((now - session.renewed) / 1_000_000) ms after it was renewed")
      }
    }
  }

  // MARK: Indexes

  func tells(_ index: LogIndex) { toldIndex = max(toldIndex, index) }

  /// A write requested after an index was returned must get a higher one.
  func assigned(_ index: LogIndex, whenTold known: LogIndex) {
    if index <= known { checker.report("a write got index \(index) after \(known) was returned to a client") }
    tells(index)
  }

  // MARK: States

  /// Whether a state is committed. A restored state is first only at the leader, and is lost if that one fails.
  func isCommitted(_ state: StateSnapshot) -> Bool {
    state.restoredAt == 0 || checker.state.withLock { $0.bases.contains { $0.index == state.restoredAt } }
  }

  /// The encoded state of all committed commands up to an index, since the last restore.
  ///
  /// - Parameter term: the term of the entry at the index, for a restore that may not be committed yet.
  func state(at index: LogIndex, term: Term = 0) -> [UInt8] { store(at: index, term: term).current.bytes }

  func store(at index: LogIndex, term: Term = 0) -> StateStore {
    let store = StateStore { 0 }
    let (base, content) = checker.state.withLock { state in
      let place = SnapshotPlace(index: index, term: term)
      // The position of a failed restore is reused by an entry.
      let isRestore = state.restores[place] != nil && state.committed[index]?.term != term
      let base = isRestore ? place : state.bases.last { $0.index <= index }
      return (base?.index ?? 0, base.flatMap { state.restores[$0]?.first })
    }
    if let content, let restored = try? RestoredState(stream: content) { store.replace(with: restored) }
    for position in stride(from: base + 1, through: index, by: 1) { applyCommitted(position, to: store) }
    return store
  }

  func applyCommitted(_ index: LogIndex, to store: StateStore) {
    guard let entry = checker.state.withLock({ $0.committed[index] }), entry.kind == .command,
      let command = try? Command(decoding: entry.data)
    else { return }
    store.apply(index: index, command)
  }

  // MARK: The history of keys

  private var historyDisks: [ServerID: SimulatedDisk] = [:]

  /// The disk for a server's history. It is apart from that of its log, and one write in twenty fails.
  func historyDisk(of id: ServerID) -> SimulatedDisk {
    if let disk = historyDisks[id] { return disk }
    let disk = SimulatedDisk(seed: UInt64(historyDisks.count), faults: SimulatedDisk.Faults(writeFailure: 50))
    try? disk.createDirectory("/data/raft")
    historyDisks[id] = disk
    return disk
  }
}
