import Basics
import Synchronization

@testable import ProconsulRaft
@testable import ProconsulSimulation

/// One server whose disk and power fail at any moment. After every restart, all acknowledged commands must be there in order,
/// and nothing that was never proposed.
struct SingleServerSimulation {
  struct Plan {
    var steps = 120
    var faults = SimulatedDisk.Faults()
  }

  private let seed: UInt64
  private let plan: Plan
  private var random: SeededRandom
  private let disk: SimulatedDisk
  private let server: SimulatedServer<RecordingMachine>
  private var now = MonotonicInstant(nanoseconds: 1_000_000_000)
  private var step = 0
  private var nextCommand: UInt64 = 0
  /// Everything that may be in the log, in order.
  private var accepted: [[UInt8]] = []
  private(set) var crashCount = 0
  private(set) var failureCount = 0

  final class Ledger: Sendable {
    struct State: Sendable {
      /// How many commands of the present history were acknowledged or found after a restart.
      var count = 0
      /// Grows when the history is replaced; answers to proposals of an earlier one do not count.
      var epoch = 0
      /// Commands rejected because the log was full: they must never reappear.
      var refused: Set<[UInt8]> = []
      var errors: [String] = []
    }
    let state = Mutex(State())
  }

  private let ledger = Ledger()
  /// An operator's restore that neither completed nor failed before a crash: both outcomes are valid.
  private var pendingRestore: [[UInt8]]?

  init(seed: UInt64, plan: Plan) {
    self.seed = seed
    self.plan = plan
    random = SeededRandom(seed: seed)
    disk = SimulatedDisk(seed: seed ^ 0xd15c, faults: plan.faults)
    server = SimulatedServer(
      id: "a", address: "a:8300", disk: disk, settings: RaftSettings(),
      snapshots: SnapshotPolicy(
        threshold: 40, interval: .seconds(2), trailingEntries: 10, logBytesMax: 96 << 10),
      makeMachine: { _, _ in RecordingMachine() })
  }

  /// Equal for runs that went the same way.
  var fingerprint: [UInt64] {
    var random = self.random
    return [random.next(), disk.fingerprint, UInt64(accepted.count)]
  }

  private func violation(_ what: String) -> Violation { Violation(seed: seed, step: step, what: what) }

  mutating func run() throws {
    try restart()
    while step < plan.steps {
      step += 1
      now = now + UInt64.random(in: 0...200_000_000, using: &random)
      switch Int.random(in: 0..<100, using: &random) {
      case 0..<62: propose()
      case 62..<68: server.handle(.snapshot(completion: { _ in }), now: now)
      case 68..<70: try restore()
      case 70..<78: disk.planCrash(afterOperations: Int.random(in: 0..<40, using: &random))
      case 78..<80:
        settle()
        server.closeInOrder()
        try afterDeath(powerLost: Bool.random(using: &random))
      case 80..<84: try afterDeath(powerLost: Bool.random(using: &random))
      default: break
      }
      act(Int.random(in: 0..<30, using: &random))
      if let error = ledger.state.withLock({ $0.errors.first }) { throw violation(error) }
      if let failure = server.replica?.failure, !disk.isCrashed, !plan.faults.mayEndServers {
        throw violation("stopped by a disk that only fails to create files: \(failure)")
      }
      // A server that failed is restarted by its supervisor.
      if server.replica?.failure != nil || disk.isCrashed {
        act(100)
        try afterDeath(powerLost: disk.isCrashed || Bool.random(using: &random))
      }
    }
    disk.setFaults(quiet)
    if !plan.faults.mayEndServers { try takesWritesAgain() }
    try afterDeath(powerLost: true)
    settle()
  }

  /// Once files can be created again, the server resumes by itself.
  private mutating func takesWritesAgain() throws {
    for _ in 0..<100 where !disk.isCrashed {
      let before = ledger.state.withLock { $0.count }
      propose()
      settle()
      if ledger.state.withLock({ $0.count }) > before { return }
      now = now + 500_000_000
    }
    guard disk.isCrashed else { throw violation("rejects writes although there is room again") }
  }

  /// Rejected commands are not part of the history. No later command was accepted before this is known.
  private mutating func forgetRefused() {
    guard plan.faults.mayRefuseFiles else { return }
    settle()
    let refused = ledger.state.withLock { state in
      defer { state.refused = [] }
      return state.refused
    }
    if !refused.isEmpty { accepted.removeAll { refused.contains($0) } }
  }

  private var quiet: SimulatedDisk.Faults {
    var faults = SimulatedDisk.Faults()
    faults.lies = plan.faults.lies
    return faults
  }

  private mutating func act(_ count: Int) {
    for _ in 0..<count where !server.act(now: now, random: &random) { break }
    _ = server.takeOutputs()
  }

  private mutating func propose() {
    forgetRefused()
    guard let replica = server.replica, replica.failure == nil, replica.core.proposalObstacle == nil else { return }
    let count = Int.random(in: 0..<10, using: &random) == 0 ? Int.random(in: 1...40, using: &random) : 1
    var commands: [[UInt8]] = []
    for _ in 0..<count {
      nextCommand += 1
      let length = [0, 10, 200, 700, 3000, 9000].randomElement(using: &random) ?? 0
      var bytes: [UInt8] = []
      bytes.appendLittleEndian(nextCommand)
      // Some values look like log records that were copied from elsewhere.
      if length == 700 {
        LogRecord.append(
          to: &bytes, origin: 0, batch: 0, nonce: 0, salt: 0, kind: 0, index: 7, term: 1, data: [1, 2, 3])
      }
      for position in 0..<Int.random(in: 0...length, using: &random) {
        bytes.append(UInt8(truncatingIfNeeded: position))
      }
      commands.append(bytes)
    }
    let epoch = ledger.state.withLock { $0.epoch }
    for command in commands {
      accepted.append(command)
      let number = accepted.count
      server.propose([command], now: now) { [ledger] result in
        if case .failure(.storage(.noSegment)) = result {
          ledger.state.withLock { _ = $0.refused.insert(command) }
        }
        guard case .success(let applied) = result else { return }
        ledger.state.withLock { state in
          guard state.epoch == epoch else { return }
          if applied.result as? Int != number {
            state.errors.append("command \(number) was answered as number \(applied.result)")
          }
          state.count = max(state.count, number)
        }
      }
    }
  }

  private mutating func restore() throws {
    forgetRefused()
    guard let replica = server.replica, replica.failure == nil, replica.core.proposalObstacle == nil,
      replica.core.mayChangeConfiguration
    else { return }
    var history = [[UInt8]](accepted.suffix(3))
    nextCommand += 1
    var bytes: [UInt8] = []
    bytes.appendLittleEndian(nextCommand)
    history.append(bytes)
    pendingRestore = history
    let content = RecordingMachine.encode(history)
    let outcome = Outcome()
    let highest = UInt64.random(in: 0...replica.core.log.lastIndex + 500, using: &random)
    let wanted = OperatorRestore(
      content: BytesContent(content), size: Int64(content.count), lastIndex: highest, ending: { _ in [] }, prepared: nil
    ) { [ledger] result in
      if case .success(let applied) = result, applied.index <= highest {
        ledger.state.withLock {
          $0.errors.append("index \(applied.index) follows restored content that knows \(highest)")
        }
      }
      outcome.state.withLock { $0 = result.map { _ in () } }
    }
    server.handle(.restore(wanted), now: now)
    // Nothing else is proposed meanwhile, so the outcome is known before the next step, unless there is a crash.
    // Without file descriptors, the server tries again once a second.
    for _ in 0..<20_000 where server.replica?.failure == nil && !disk.isCrashed {
      if outcome.state.withLock({ $0 != nil }) { break }
      if !server.act(now: now, random: &random) { now = now + 10_000_000 }
    }
    switch outcome.state.withLock({ $0 }) {
    case .success?:
      accepted = history
      ledger.state.withLock { state in
        state.epoch += 1
        state.count = history.count
      }
      pendingRestore = nil
    case .failure(.restoreFailed)?, .failure(.leadershipLost)?: pendingRestore = nil
    // On a disk that stays full, it waits for room.
    case nil where server.replica?.failure == nil && !disk.isCrashed && plan.faults.capacity == .max:
      throw violation("a restore does not end")
    case .failure?, nil: break
    }
  }

  private final class Outcome: Sendable {
    let state = Mutex<Result<Void, RaftError>?>(nil)
  }

  // MARK: Crash and restart

  private mutating func afterDeath(powerLost: Bool) throws {
    failureCount += disk.failureCount
    server.stop()
    crashCount += 1
    if powerLost { disk.losePower() } else { disk.killProcess() }
    // Half of the time it crashes again during the restart.
    if Int.random(in: 0..<3, using: &random) == 0 {
      disk.planCrash(afterOperations: Int.random(in: 0..<60, using: &random))
    }
    try restart()
  }

  private mutating func restart() throws {
    for attempt in 0..<200 {
      if attempt == 20 { disk.setFaults(quiet) }
      do throws(RaftError) {
        try server.start(
          bootstrap: RaftConfiguration(servers: [RaftServer(id: "a", address: "a:8300")]), now: now,
          seed: random.next())
        settle()
        // It becomes leader once its term is stored, and then knows what is committed. On a full disk, an operator has to make
        // room.
        for wait in 0..<100 where !hasCaughtUp && !disk.isCrashed && server.replica?.failure == nil {
          if wait == 50 { disk.setFaults(quiet) }
          now = now + 500_000_000
          settle()
        }
      } catch {
        // Crashes and reported failures excuse a failed start; damage never does.
        guard disk.isCrashed || error.isFailureOfDisk else {
          throw violation("does not start: \(error)")
        }
      }
      if let replica = server.replica, replica.failure == nil, !disk.isCrashed { return try check() }
      server.stop()
      if disk.isCrashed || Bool.random(using: &random) { disk.losePower() } else { disk.killProcess() }
    }
    throw violation("does not recover")
  }

  private var hasCaughtUp: Bool {
    guard let core = server.replica?.core else { return false }
    return core.isLeader && core.commitIndex == core.log.lastIndex
  }

  /// Runs until no work is left. A full disk or a failed sync may end it early.
  private mutating func settle() {
    for _ in 0..<20_000 {
      if server.replica?.failure != nil || disk.isCrashed { return }
      if !server.act(now: now, random: &random) { return }
    }
  }

  /// Compares the state with the acknowledged commands.
  private mutating func check() throws {
    let found = server.machine.commands
    let count = ledger.state.withLock { $0.count }
    if let restored = pendingRestore, found.count >= restored.count, Array(found.prefix(restored.count)) == restored {
      accepted = found
    } else {
      guard found.count >= count else {
        throw violation("\(count) commands were acknowledged, \(found.count) are there")
      }
      guard found.count <= accepted.count, found[...] == accepted[..<found.count] else {
        throw violation("the log is not a prefix of what was proposed")
      }
      accepted = found
    }
    pendingRestore = nil
    ledger.state.withLock { state in
      state.epoch += 1
      state.count = found.count
    }
    guard server.replica?.core.isLeader == true else { throw violation("is not the leader after a restart") }
  }

  // MARK: Damage

  /// Flips a bit in a record. The server then has to start with all commands, or refuse and name entries.
  ///
  /// - Returns: whether it refused.
  mutating func runDamage() throws -> Bool {
    try restart()
    for _ in 0..<Int.random(in: 5...60, using: &random) {
      if Int.random(in: 0..<20, using: &random) == 0 { server.handle(.snapshot(completion: { _ in }), now: now) }
      propose()
      settle()
    }
    server.stop()
    disk.losePower()
    let records = try Salvage.segments(in: "/data/raft/log", on: disk).flatMap { segment in
      segment.records.map { (path: segment.path, record: $0) }
    }
    guard let (path, record) = Bool.random(using: &random) ? records.last : records.randomElement(using: &random) else {
      throw violation("has no log")
    }
    let offset = record.offset + Int.random(in: 0..<record.length, using: &random)
    let bit = Int.random(in: 0..<8, using: &random)
    // If only zeros are left from there on, a crash explains it just as well.
    if disk.content(of: path)?[offset] == 1 << UInt8(bit) { return false }
    disk.flip(bit: bit, at: offset, of: path)
    do throws(RaftError) {
      try server.start(bootstrap: nil, now: now, seed: 1)
    } catch {
      guard case .storage(.lost(record.index...record.index, _)) = error else {
        throw violation("blames something else than entry \(record.index): \(error)")
      }
      return true
    }
    try afterDeath(powerLost: false)
    return false
  }
}
