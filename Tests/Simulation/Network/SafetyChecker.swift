import Synchronization

@testable import ProconsulRaft

/// Records everything that was ever committed and detects contradictions (the paper, figure 3).
final class SafetyChecker: MachineObserver {
  struct State: Sendable {
    /// Committed entries by index.
    var committed: [LogIndex: LogEntry] = [:]
    /// An upper bound for the term in which an entry was committed: that of the newest leader when it was first applied. A
    /// later leader may have committed an entry of an earlier term, and leaders in between need not have it.
    var decidedIn: [LogIndex: Term] = [:]
    var newestTerm: Term = 0
    var lastCommitted: LogIndex = 0
    var leaders: [Term: ServerID] = [:]
    /// Restored content by its reserved position. It becomes effective once a later entry is committed.
    var restores: [SnapshotPlace: [[UInt8]]] = [:]
    /// Effective restores, in order of their indexes.
    var bases: [SnapshotPlace] = []

    /// The restore directly before an entry.
    func restore(before entry: LogEntry) -> SnapshotPlace? {
      restores.keys.filter { $0.index + 1 == entry.index && $0.term <= entry.term }.max { $0.term < $1.term }
    }
    var errors: [String] = []
  }

  let state = Mutex(State())

  /// State Machine Safety: no two servers apply different entries at one index.
  func applies(_ entry: LogEntry) {
    state.withLock { state in
      if let known = state.committed[entry.index] {
        if known.term != entry.term || known.data != entry.data || known.kind != entry.kind {
          state.errors.append(
            "index \(entry.index) was committed as \(known.kind) of term \(known.term), "
              + "now applied as \(entry.kind) of term \(entry.term)")
        }
        return
      }
      if let base = state.bases.last, entry.index <= base.index {
        state.errors.append("index \(entry.index) is committed although a restore at \(base.index) was")
      }
      if entry.index > state.lastCommitted + 1, let base = state.restore(before: entry) {
        state.bases.append(base)
      } else if entry.index != state.lastCommitted + 1 {
        state.errors.append("index \(entry.index) is applied although \(state.lastCommitted + 1) is not committed")
      }
      state.committed[entry.index] = entry
      state.decidedIn[entry.index] = state.newestTerm
      state.lastCommitted = max(state.lastCommitted, entry.index)
    }
  }

  /// A snapshot contains exactly the entries committed up to its index.
  func restores(_ commands: [[UInt8]], index: LogIndex, term: Term) {
    state.withLock { state in
      let place = SnapshotPlace(index: index, term: term)
      if let restored = state.restores[place] {
        if restored != commands { state.errors.append("the restore at \(index) has other content") }
        return
      }
      let base = state.bases.last { $0.index < index }
      var expected = base.flatMap { state.restores[$0] } ?? []
      for position in stride(from: (base?.index ?? 0) + 1, through: index, by: 1) {
        if let entry = state.committed[position], entry.kind == .command { expected.append(entry.data) }
      }
      if expected != commands { state.errors.append("the snapshot at \(index) differs from the committed commands") }
      if state.committed[index]?.term != term { state.errors.append("the snapshot at \(index) has a wrong term") }
    }
  }

  /// Election Safety, and Leader Completeness: a leader has every entry committed in an earlier term.
  func observe(_ core: RaftCore) {
    guard core.isLeader else { return }
    state.withLock { state in
      if let known = state.leaders[core.term] {
        if known != core.id { state.errors.append("\(known) and \(core.id) both lead in term \(core.term)") }
        return
      }
      state.leaders[core.term] = core.id
      state.newestTerm = max(state.newestTerm, core.term)
      var index = state.lastCommitted
      while index > 0, let term = state.decidedIn[index], term >= core.term { index -= 1 }
      guard index > 0, let entry = state.committed[index], index > core.log.snapshotIndex else { return }
      if core.log.term(at: index) != entry.term {
        state.errors.append("leader \(core.id) of term \(core.term) lacks the committed entry \(index)")
      }
    }
  }

  /// An acknowledged entry must be committed.
  func acknowledged(_ data: [UInt8], at index: LogIndex) {
    state.withLock { state in
      if state.committed[index]?.data != data {
        state.errors.append("index \(index) was acknowledged with other content")
      }
    }
  }

  /// Registers the position of an operator's restore.
  func restoring(_ commands: [[UInt8]], at place: SnapshotPlace) {
    state.withLock { $0.restores[place] = commands }
  }

  func report(_ error: String) { state.withLock { $0.errors.append(error) } }
}

struct SnapshotPlace: Sendable, Hashable {
  var index: LogIndex
  var term: Term
}
