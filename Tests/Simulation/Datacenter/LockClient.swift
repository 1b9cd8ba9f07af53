import Model
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulStore

/// The increments made while holding the lock.
final class LockBook {
  static let lock = "lock"
  static let counter = "counter"

  struct Count: Sendable {
    var index: UInt64
    var lockIndex: UInt64
    var session: String
    /// When the holder requested the lock.
    var began: UInt64
    var invoked: UInt64
    var returned: UInt64
  }

  /// The time between two restores.
  struct Era: Sendable {
    /// Its log position.
    var start: UInt64 = 0
    /// When it had begun at the latest.
    var known: UInt64 = 0
    /// The counter's value at the start.
    var counter = 0
    var sessions: Set<String> = []
  }

  var counts: [Count] = []
  /// Increments with an unknown outcome.
  var unanswered: [(session: String, began: UInt64)] = []

  /// Checks that increments were made by one holder at a time, in lock order, and that none is lost.
  ///
  /// - Parameter eras: the initial era, and those that began with a restore.
  func contradiction(counter: Int, eras: [Era] = [Era()]) -> String? {
    for count in counts {
      if let other = counts.first(where: { $0.returned < count.invoked && $0.index >= count.index }) {
        return "index \(count.index) was given out after \(other.index) had been answered"
      }
    }
    for era in eras {
      let next = eras.lazy.map(\.start).first { $0 > era.start } ?? .max
      let own = counts.filter { $0.began >= era.known && $0.index < next }
      if let contradiction = Self.contradiction(among: own) { return contradiction }
    }
    guard let last = eras.last else { return nil }
    let counted = counts.count { $0.began >= last.known }
    // A client that read the counter before the restore and also holds the lock afterwards overwrites later increments.
    let isOverwritten =
      counts.contains { $0.began < last.known && $0.index > last.start }
      || unanswered.contains { $0.began < last.known && last.sessions.contains($0.session) }
    let highest = (eras.map(\.counter).max() ?? 0) + counts.count + unanswered.count
    guard isOverwritten || last.counter + counted <= counter, counter <= highest else {
      return "\(counted) counts since \(last.counter) were acknowledged, \(unanswered.count) in all were not, "
        + "but the counter is \(counter)"
    }
    return nil
  }

  private static func contradiction(among counts: [Count]) -> String? {
    var holders: [UInt64: String] = [:]
    var highest: UInt64 = 0
    for count in counts.sorted(by: { $0.index < $1.index }) {
      if let holder = holders[count.lockIndex], holder != count.session {
        return "lock index \(count.lockIndex) was held by \(holder) and \(count.session)"
      }
      holders[count.lockIndex] = count.session
      if count.lockIndex < highest { return "a holder of lock index \(count.lockIndex) wrote after that of \(highest)" }
      highest = count.lockIndex
    }
    return nil
  }
}

/// Takes a lock and increments a counter while holding it: read, add one, write. Only the lock prevents lost updates.
final class LockClient: SimulatedClient {
  static let timeToLive = GoDuration.seconds(1)

  let number: Int
  private let book: LockBook
  private var session: String?
  private var asked: UInt64 = 0

  init(number: Int, book: LockBook) {
    self.number = number
    self.book = book
  }

  func turn(_ simulation: DatacenterSimulation) {
    guard let session else { return open(simulation) }
    if simulation.clock.now - asked > 300_000_000 { return renew(session, simulation) }
    if Int.random(in: 0..<40, using: &simulation.random) == 0 { return close(session, simulation) }
    acquire(session, simulation)
  }

  private func open(_ simulation: DatacenterSimulation) {
    let asked = simulation.clock.now
    simulation.createSession(ttl: Self.timeToLive, behavior: SessionBehavior.release) { [self] outcome in
      if case .answered(let id) = outcome {
        session = id
        self.asked = asked
        simulation.renewed(id, askedAt: asked)
      }
      simulation.resume(self)
    }
  }

  private func renew(_ session: String, _ simulation: DatacenterSimulation) {
    let asked = simulation.clock.now
    simulation.write(SessionRenew(id: session)) { [self] outcome in
      if case .answered(let row) = outcome {
        self.asked = asked
        if row == nil {
          self.session = nil
        } else {
          simulation.renewed(session, askedAt: asked)
        }
      }
      simulation.resume(self)
    }
  }

  private func close(_ session: String, _ simulation: DatacenterSimulation) {
    self.session = nil
    simulation.oversight.abandoned(session)
    simulation.write(SessionDestroy(id: session)) { _ in simulation.resume(self) }
  }

  private func acquire(_ session: String, _ simulation: DatacenterSimulation) {
    var entry = KVEntry()
    entry.key = LockBook.lock
    entry.session = session
    let began = simulation.clock.now
    simulation.write(KVApply(.lock, entry)) { [self] outcome in
      guard case .answered(true) = outcome else { return simulation.resume(self) }
      simulation.read(LockBook.lock) { [self] outcome in
        guard case .answered(let row) = outcome, let row, row.value.session == session else {
          return simulation.resume(self)
        }
        count(session, row.value.lockIndex, since: began, simulation) { [self] in
          simulation.write(KVApply(.unlock, entry)) { _ in simulation.resume(self) }
        }
      }
    }
  }

  private func count(
    _ session: String, _ lockIndex: UInt64, since began: UInt64, _ simulation: DatacenterSimulation,
    then: @escaping () -> Void
  ) {
    simulation.read(LockBook.counter) { [self] outcome in
      guard case .answered(let row) = outcome else { return then() }
      var check = KVEntry()
      check.key = LockBook.lock
      check.session = session
      var entry = KVEntry()
      entry.key = LockBook.counter
      entry.value = Bytes(Array("\((row.map { RegisterClient.number($0.value) } ?? 0) + 1):".utf8))
      var operations = [TxnOp(), TxnOp()]
      operations[0].kv = TxnKVOp(.checkSession, check)
      operations[1].kv = TxnKVOp(.set, entry)
      let invoked = simulation.clock.now
      simulation.write(TxnApply(operations)) { [self] outcome in
        switch outcome {
        case .silence: book.unanswered.append((session, began))
        case .refused: break
        case .answered(let outcome):
          guard let written = outcome.response.results.last?.kv, outcome.response.errors.isEmpty else { break }
          book.counts.append(
            LockBook.Count(
              index: written.modifyIndex, lockIndex: lockIndex, session: session, began: began, invoked: invoked,
              returned: simulation.clock.now))
        }
        then()
      }
    }
  }
}
